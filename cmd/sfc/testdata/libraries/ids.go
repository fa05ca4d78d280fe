// This file uses libraries for ids, versions, tokens and hashes.

package libraries

import (
	"errors"
	"math/rand"
	"sort"
	"strings"
	"time"

	"github.com/Masterminds/semver/v3"
	"github.com/cespare/xxhash/v2"
	"github.com/golang-jwt/jwt/v5"
	"github.com/google/uuid"
	"github.com/oklog/ulid/v2"
	"golang.org/x/crypto/bcrypt"
)

func (s *Shop) AddProduct(catalog uuid.UUID, name string) uuid.UUID {
	id := uuid.NewSHA1(catalog, []byte(name))
	s.Products[id] = name
	return id
}

func (s *Shop) Order(at time.Time, entropy string) (id ulid.ULID, newer bool, err error) {
	if id, err = ulid.New(ulid.Timestamp(at), strings.NewReader(entropy)); err != nil {
		return id, false, err
	}
	newer, s.LastOrder = id.Compare(s.LastOrder) > 0, id
	return id, newer, nil
}

// Tickets returns an id with seeded entropy, and whether two fresh ids differ.
func (s *Shop) Tickets(at time.Time, seed int64) (ulid.ULID, bool, error) {
	id, err := ulid.New(ulid.Timestamp(at), rand.New(rand.NewSource(seed)))
	return id, freshID() != freshID(), err
}

//sfc:pure
func freshID() ulid.ULID { return ulid.Make() }

func (s *Shop) Upgrade(to *semver.Version, allowed string) (next *semver.Version, err error) {
	if err := checkVersion(to, allowed); err != nil {
		return nil, err
	}
	if to.GreaterThan(s.Version) {
		s.Version = to
	}
	return new(s.Version.IncMinor()), nil
}

func checkVersion(v *semver.Version, allowed string) error {
	constraint, err := semver.NewConstraint(allowed)
	if err != nil {
		return err
	}
	_, reasons := constraint.Validate(v)
	return errors.Join(reasons...)
}

var supported, _ = semver.NewConstraint("1.1 - 3")

func (s *Shop) Releases(names []string) (releases []*semver.Version, err error) {
	for _, name := range names {
		if release, err := semver.NewVersion(name); err != nil {
			return nil, err
		} else if supported.Check(release) {
			releases = append(releases, release)
		}
	}
	sort.Sort(semver.Collection(releases))
	return releases, nil
}

// Token signs claims with the shop's name, and verifies the token with key.
func (s *Shop) Token(claims jwt.MapClaims, key string) (token, subject string, err error) {
	if token, err = sign(claims, s.Name); err != nil {
		return "", "", err
	}
	verified, err := verify(token, key)
	if errors.Is(err, jwt.ErrTokenExpired) {
		return token, "guest", nil
	}
	return token, verified.Subject, err
}

//sfc:pure
func sign(claims jwt.MapClaims, key string) (string, error) {
	return jwt.NewWithClaims(jwt.SigningMethodHS256, claims).SignedString([]byte(key))
}

//sfc:pure
func verify(token, key string) (claims jwt.RegisteredClaims, err error) {
	keyOf := func(*jwt.Token) (any, error) { return []byte(key), nil }
	_, err = jwt.ParseWithClaims(token, &claims, keyOf, jwt.WithValidMethods([]string{"HS256"}))
	return claims, err
}

func (s *Shop) Checksum(text string) []uint64 { return checksum(text) }

//sfc:pure
func checksum(text string) []uint64 {
	twice := xxhash.New()
	twice.WriteString(text)
	twice.Write([]byte(text))
	return []uint64{xxhash.Sum64String(text), xxhash.Sum64([]byte(text + text)), twice.Sum64()}
}

func (s *Shop) LogIn(password, attempt string) (bool, error) {
	err := hashAndCompare(password, attempt)
	if err == bcrypt.ErrMismatchedHashAndPassword {
		return false, nil
	}
	return true, err
}

//sfc:pure
func hashAndCompare(password, attempt string) error {
	hash, err := bcrypt.GenerateFromPassword([]byte(password), bcrypt.MinCost)
	if err != nil {
		return err
	}
	return bcrypt.CompareHashAndPassword(hash, []byte(attempt))
}
