// This file uses libraries for data formats and compression.

package libraries

import (
	"time"

	"github.com/BurntSushi/toml"
	"github.com/go-viper/mapstructure/v2"
	"github.com/klauspost/compress/zstd"
	"github.com/tidwall/gjson"
	"gopkg.in/yaml.v3"
)

type Settings struct {
	Title   string         `yaml:"name" toml:"name" mapstructure:"name"`
	Tills   []int          `yaml:",flow"`
	Timeout time.Duration  `yaml:",omitempty"`
	Other   map[string]any `yaml:",inline" mapstructure:",remain"`
}

func (s *Shop) ReadYAML(text string) (string, error) {
	var settings Settings
	if err := fromYAML(text, &settings); err != nil {
		return "", err
	}
	s.Settings = settings
	normalized, err := toYAML(s.Settings)
	return string(normalized), err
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
	decoder, _ = zstd.NewReader(nil)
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
