// This file finds the credentials, and explains why there are none.

package s3

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"time"

	"github.com/minio/minio-go/v7/pkg/credentials"
	"gopkg.in/ini.v1"
)

// A chain lists the sources of credentials, in the order in which they are tried. If no source has
// credentials, requests are anonymous. So the errors of the sources matter only if the store
// refuses a request.
type chain []*source

// A source is a provider of credentials that remembers its last outcome, because the S3 client
// discards the errors of providers.
type source struct {
	credentials.Provider
	name     string
	diagnose func(error) error // returns the error to show, if any; may be nil
	last     atomic.Value      // holds a value of type outcome
}

type outcome struct {
	hasKeys bool
	err     error
}

func (s *source) RetrieveWithCredContext(cc *credentials.CredContext) (credentials.Value, error) {
	v, err := s.Provider.RetrieveWithCredContext(cc)
	s.last.Store(outcome{v.AccessKeyID != "" || v.SecretAccessKey != "", err})
	return v, err
}

func newChain() chain {
	profile := cmp.Or(os.Getenv("AWS_PROFILE"), "default")
	c := chain{
		{Provider: &credentials.EnvAWS{}, name: "AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY"},
		{
			Provider: &credentials.FileAWSCredentials{},
			name:     fmt.Sprintf("profile %q", profile),
			diagnose: func(err error) error { return diagnoseProfile(profile, err) },
		},
	}
	if hasRole() {
		role := &credentials.IAM{Client: &http.Client{Timeout: 10 * time.Second}}
		c = append(c, &source{Provider: role, name: "the role of the pod, container or machine"})
	}
	return c
}

// hasRole reports whether to ask for the credentials of the pod, the container or the machine.
func hasRole() bool {
	named := cmp.Or(os.Getenv("AWS_WEB_IDENTITY_TOKEN_FILE"), os.Getenv("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI"), os.Getenv("AWS_CONTAINER_CREDENTIALS_FULL_URI"))
	return named != "" || !strings.EqualFold(os.Getenv("AWS_EC2_METADATA_DISABLED"), "true")
}

func (c chain) credentials() *credentials.Credentials {
	var providers []credentials.Provider
	for _, s := range c {
		providers = append(providers, s)
	}
	return credentials.NewChainCredentials(providers)
}

// advice says what to do about a refused request. It returns a string and not a wrapped error.
// Otherwise fs.ErrNotExist for a missing credentials file could be mistaken for a missing object.
func (c chain) advice(bucket string) string {
	var problems string
	for _, s := range c {
		last, _ := s.last.Load().(outcome)
		if s.diagnose != nil {
			last.err = s.diagnose(last.err)
		}
		if last.err != nil {
			problems += fmt.Sprintf("%s: %v; ", s.name, last.err)
		}
		if last.hasKeys {
			return fmt.Sprintf("%scheck %s and the rights to bucket %q", problems, s.name, bucket)
		}
	}
	return problems + "the request had no credentials: provide a profile or a role, " +
		"or set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY"
}

var errRoleARN = errors.New("role_arn is not supported: " +
	"export the variables that `aws configure export-credentials --format env` prints")

// diagnoseProfile returns what is wrong with a profile, given the error of its provider.
func diagnoseProfile(profile string, err error) error {
	home, _ := os.UserHomeDir() // the provider reports the error
	isUsed := os.Getenv("AWS_PROFILE") != ""
	for _, file := range []string{
		cmp.Or(os.Getenv("AWS_CONFIG_FILE"), filepath.Join(home, ".aws", "config")),
		cmp.Or(os.Getenv("AWS_SHARED_CREDENTIALS_FILE"), filepath.Join(home, ".aws", "credentials")),
	} {
		text, readErr := os.ReadFile(file) // the provider reports the error
		isUsed = isUsed || !errors.Is(readErr, fs.ErrNotExist)
		config, syntaxErr := ini.Load(text)
		if syntaxErr != nil { // Do not show syntaxErr: it quotes the line, which may hold a secret.
			return fmt.Errorf("file %q has a syntax error: want [PROFILE] and KEY = VALUE lines", file)
		}
		for _, section := range []string{profile, "profile " + profile} {
			if config.Section(section).HasKey("role_arn") {
				return errRoleARN
			}
		}
	}
	if !isUsed {
		return nil
	}
	return err
}
