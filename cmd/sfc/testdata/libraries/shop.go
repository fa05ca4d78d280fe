// This file has the entity, whose fields have the types of libraries.

// Package libraries has requests for each direct requirement in go.mod. TestLibraries sends the
// calls of calls.txt to a server and to the command in the folder plain, and compares the answers.
//
// A function has //sfc:pure only if sfc refuses it otherwise. A request changes the entity only
// after its last check, because plain Go does not roll back.
package libraries

import (
	"github.com/Masterminds/semver/v3"
	"github.com/Rhymond/go-money"
	"github.com/golang-sql/civil"
	"github.com/google/uuid"
	"github.com/oklog/ulid/v2"
	"github.com/paulmach/orb"
	"github.com/shopspring/decimal"
	"golang.org/x/text/language"
)

//sfc:entity
type Shop struct {
	Name      string
	Revenue   decimal.Decimal
	Tips      *money.Money
	Version   *semver.Version
	Products  map[uuid.UUID]string
	LastOrder ulid.ULID
	Route     orb.LineString
	Due       civil.Date
	Language  language.Tag
	Settings  Settings
}

func NewShop(name string) *Shop {
	return &Shop{
		Name:     name,
		Tips:     money.New(0, money.EUR),
		Version:  semver.MustParse("1.0.0"),
		Products: map[uuid.UUID]string{},
		Due:      civil.Date{Year: 2024, Month: 1, Day: 1},
	}
}

func (s *Shop) Key() string { return s.Name }
