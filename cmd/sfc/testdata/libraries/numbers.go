// This file uses libraries for money, units, statistics, collections, geometry and calendars.

package libraries

import (
	"fmt"
	"time"

	"github.com/Rhymond/go-money"
	"github.com/docker/go-units"
	"github.com/dustin/go-humanize"
	"github.com/dustin/go-humanize/english"
	"github.com/golang-sql/civil"
	"github.com/montanaflynn/stats"
	"github.com/paulmach/orb"
	"github.com/paulmach/orb/clip"
	"github.com/paulmach/orb/geo"
	"github.com/paulmach/orb/planar"
	"github.com/robfig/cron/v3"
	"github.com/samber/lo"
	"github.com/shopspring/decimal"
)

func (s *Shop) Sell(price decimal.Decimal, interest string, months int64) (decimal.Decimal, error) {
	rate, err := decimal.NewFromString(interest)
	if err != nil {
		return decimal.Zero, err
	}
	n := decimal.NewFromInt(months)
	installment := price.Mul(rate.Add(decimal.NewFromInt(1)).Pow(n)).Div(n).RoundBank(2)
	s.Revenue = s.Revenue.Add(installment)
	return installment, nil
}

func init() { decimal.DivisionPrecision = 9 }

func (s *Shop) Margin(price decimal.Decimal, cost float64) string {
	return fmt.Sprint(price.Sub(decimal.NewFromFloat(cost)).Div(price))
}

func (s *Shop) Tip(tip *money.Money, staff int) ([]*money.Money, string, error) {
	total, err := s.Tips.Add(tip)
	if err != nil {
		return nil, "", err
	}
	shares, err := total.Split(staff)
	if err != nil {
		return nil, "", err
	}
	s.Tips = total
	return shares, total.Display(), nil
}

func (s *Shop) Memory(text string) (string, error) {
	size, err := units.RAMInBytes(text)
	return units.HumanSize(float64(size)), err
}

func (s *Shop) Humanize(text string) ([]string, error) {
	n, err := humanize.ParseBytes(text)
	return []string{humanize.IBytes(n), humanize.Comma(int64(n)), humanize.Ordinal(int(n))}, err
}

func (s *Shop) Describe(n int, grams float64) string {
	return english.OxfordWordSeries([]string{
		english.Plural(n, "box", ""), humanize.Bytes(uint64(n)), humanize.Ftoa(grams),
		humanize.SI(grams, "g"), humanize.Time(time.Now().Add(-50 * time.Hour)),
	}, "or")
}

func (s *Shop) Spread(values stats.Float64Data) (median, deviation float64, err error) {
	if median, err = stats.Median(values); err != nil {
		return 0, 0, err
	}
	deviation, err = values.StandardDeviation()
	return median, deviation, err
}

func (s *Shop) Typical(readings []any) (float64, error) {
	median, err := stats.Median(stats.LoadRawData(readings))
	if err != nil {
		return 0, err
	}
	return stats.Round(median, 1)
}

func (s *Shop) Pack(items []string, size int) ([][]string, map[int][]string) {
	items = lo.Uniq(lo.Filter(items, func(item string, _ int) bool { return item != "" }))
	return lo.Must(lo.Chunk(items, size), size > 0), lo.GroupBy(items, func(item string) int { return len(item) })
}

func (s *Shop) Drive(to orb.Point, zone orb.Polygon) (meters float64, box orb.Bound, inside bool) {
	inside = planar.PolygonContains(zone, to)
	s.Route = append(s.Route, to)
	return length(s.Route), s.Route.Bound(), inside
}

//sfc:pure
func length(g orb.Geometry) float64 { return geo.Length(g) }

func (s *Shop) Survey(zone orb.Polygon, box orb.Bound) (area, meters float64) {
	center, area := planar.CentroidArea(clip.Geometry(box, zone))
	return area, geo.Distance(center, box.Min)
}

func (s *Shop) Postpone(from civil.Date, days int) (due civil.Date, delay int) {
	due = from.AddDays(days)
	delay, s.Due = due.DaysSince(s.Due), due
	return due, delay
}

var alarms = cron.NewParser(cron.SecondOptional | cron.Minute | cron.Hour | cron.Descriptor)

func (s *Shop) NextAlarm(spec string, after time.Time) time.Time {
	return lo.Must(alarms.Parse(spec)).Next(after)
}

func (s *Shop) NextOpening(spec string, after time.Time) (time.Time, error) {
	schedule, err := cron.ParseStandard(spec)
	if err != nil {
		return time.Time{}, err
	}
	return schedule.Next(after), nil
}
