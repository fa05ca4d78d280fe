// This file uses libraries for data formats and compression.

package libraries

import (
	"bytes"
	"fmt"
	"strings"
	"time"

	"github.com/BurntSushi/toml"
	"github.com/go-viper/mapstructure/v2"
	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/zstd"
	"github.com/tidwall/gjson"
	"gopkg.in/yaml.v3"
)

type Settings struct {
	Title   string         `yaml:"name" toml:"name" mapstructure:"name"`
	Tills   []int          `yaml:",flow"`
	Timeout time.Duration  `yaml:",omitempty"`
	Other   map[string]any `yaml:",inline" mapstructure:",remain"`
	Lease   struct {
		Since time.Time `yaml:"from"`
		Unit  code
	}
}

type code struct{ Upper string }

func (c *code) UnmarshalText(text []byte) error {
	c.Upper = strings.ToUpper(string(text))
	return nil
}

func (c code) MarshalText() ([]byte, error) { return []byte(c.Upper), nil }

func (s *Shop) ReadYAML(text string) (string, error) {
	var settings Settings
	if err := fromYAML(text, &settings); err != nil {
		return "", err
	}
	s.Settings = settings
	normalized, err := toYAML(s.Settings)
	return string(normalized), err
}

func (s *Shop) ReadAnyYAML(text string) (string, error) {
	tree := map[any]any{}
	if err := fromYAML(text, &tree); err != nil {
		return "", err
	}
	normalized, err := toYAML(&tree)
	return fmt.Sprint(tree) + " is " + string(normalized), err
}

//sfc:pure
func fromYAML(text string, into any) error { return yaml.Unmarshal([]byte(text), into) }

//sfc:pure
func toYAML(value any) ([]byte, error) { return yaml.Marshal(value) }

func (s *Shop) ReadTOML(text string) (Settings, error) { return fromTOML(text) }

//sfc:pure
func fromTOML(text string) (settings Settings, err error) {
	_, err = toml.Decode(text, &settings)
	return settings, err
}

func (s *Shop) ReadMap(values map[string]any) error { return fromMap(values, &s.Settings) }

//sfc:pure
func fromMap(values map[string]any, into *Settings) error {
	return mapstructure.Decode(values, into)
}

func (s *Shop) Find(document, path string) (string, bool) {
	found := find(document, path)
	return found.String(), found.Exists()
}

//sfc:pure
func find(document, path string) gjson.Result { return gjson.Get(document, path) }

var (
	encoder, _ = zstd.NewWriter(nil)
	decoder, _ = zstd.NewReader(nil, zstd.WithDecoderConcurrency(2))
)

// Compress packs a text, and unpacks all but the last lost bytes.
func (s *Shop) Compress(text string, lost int) ([]byte, string, error) {
	packed := compress([]byte(text))
	unpacked, err := decompress(packed[:len(packed)-lost])
	return packed, string(unpacked), err
}

//sfc:pure
func compress(data []byte) []byte { return encoder.EncodeAll(data, nil) }

//sfc:pure
func decompress(data []byte) ([]byte, error) { return decoder.DecodeAll(data, nil) }

func (s *Shop) Gzip(text string, level int) ([]byte, error) { return gzipped(text, level) }

//sfc:pure
func gzipped(text string, level int) ([]byte, error) {
	var packed bytes.Buffer
	stream, err := gzip.NewWriterLevel(&packed, level)
	if err == nil {
		fmt.Fprint(stream, text)
		err = stream.Close()
	}
	return packed.Bytes(), err
}
