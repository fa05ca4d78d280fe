// This file tests sign-in, ACLs and the settings of topics with the real Apache Kafka.

package kafka_test

import (
	"crypto"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha256"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/base64"
	"encoding/pem"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"
	"gopkg.in/yaml.v3"

	"github.com/stateful-entities/sfc/internal/deploy/engines"
	"github.com/stateful-entities/sfc/internal/deploy/kafka"
	"github.com/stateful-entities/sfc/internal/testing/sample"
)

// securedSettings is the template of server.properties. Its parameters are the folder and the addresses of the listeners.
const securedSettings = `process.roles=broker,controller
node.id=1
log.dirs=%[1]s/data
controller.quorum.voters=1@%[2]s
controller.listener.names=CONTROLLER
listeners=CONTROLLER://%[2]s,PLAINTEXT://%[3]s,SSL://%[4]s,SASL_SSL://%[5]s
listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SSL:SSL,SASL_SSL:SASL_SSL
authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
super.users=User:ANONYMOUS
ssl.keystore.type=PEM
ssl.keystore.location=%[1]s/broker.pem
ssl.truststore.type=PEM
ssl.truststore.location=%[1]s/ann.crt
ssl.principal.mapping.rules=RULE:^CN=(.*)$/$1/
listener.name.ssl.ssl.client.auth=required
sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256,SCRAM-SHA-512,OAUTHBEARER
listener.name.sasl_ssl.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required user_ann="secret" user_bob="secret";
listener.name.sasl_ssl.scram-sha-256.sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required;
listener.name.sasl_ssl.scram-sha-512.sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required;
listener.name.sasl_ssl.oauthbearer.sasl.jaas.config=org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required unsecuredLoginStringClaim_sub="unused";
listener.name.sasl_ssl.oauthbearer.sasl.server.callback.handler.class=org.apache.kafka.common.security.oauthbearer.OAuthBearerValidatorCallbackHandler
sasl.oauthbearer.jwks.endpoint.url=file://%[1]s/jwks
sasl.oauthbearer.expected.audience=kafka
sasl.oauthbearer.expected.issuer=test
auto.create.topics.enable=true
offsets.topic.replication.factor=1
offsets.topic.num.partitions=1
transaction.state.log.replication.factor=1
transaction.state.log.min.isr=1
transaction.state.log.num.partitions=1
log.cleaner.backoff.ms=100
log.cleaner.dedupe.buffer.size=4194304
log.initial.task.delay.ms=100
log.retention.check.interval.ms=100
`

// A secured is a broker that requires sign-in and ACLs. The users ann and bob have the password "secret".
type secured struct {
	dir       string
	ssl, sasl string        // addresses
	root      *kafka.Client // is allowed everything
	tokenURL  string
}

func (b *secured) file(name string) string { return filepath.Join(b.dir, name) }

func (b *secured) write(t *testing.T, name, text string) string {
	require.NoError(t, os.WriteFile(b.file(name), []byte(text), 0o600))
	return b.file(name)
}

// certify writes a self-signed certificate to NAME.crt, its key to NAME.key, and both to NAME.pem.
func (b *secured) certify(t *testing.T, name string) *rsa.PrivateKey {
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	require.NoError(t, err)
	template := &x509.Certificate{
		Subject: pkix.Name{CommonName: name}, IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}, NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour),
	}
	certificate, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	require.NoError(t, err)
	private, err := x509.MarshalPKCS8PrivateKey(key)
	require.NoError(t, err)
	c, k := string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificate})), string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: private}))
	b.write(t, name+".crt", c)
	b.write(t, name+".key", k)
	b.write(t, name+".pem", k+c)
	return key
}

// issue writes the files jwks and token, and starts a token endpoint that gives this token to ann.
func (b *secured) issue(t *testing.T, key *rsa.PrivateKey) {
	encode := base64.RawURLEncoding.EncodeToString
	b.write(t, "jwks", fmt.Sprintf(`{"keys":[{"kty":"RSA","kid":"k","alg":"RS256","e":"AQAB","n":%q}]}`, encode(key.N.Bytes())))
	now := time.Now().Unix()
	token := encode([]byte(`{"alg":"RS256","kid":"k"}`)) + "." + encode(fmt.Appendf(nil, `{"sub":"ann","iss":"test","aud":"kafka","iat":%d,"exp":%d}`, now, now+3600))
	sum := sha256.Sum256([]byte(token))
	signature, err := rsa.SignPKCS1v15(nil, key, crypto.SHA256, sum[:])
	require.NoError(t, err)
	token += "." + encode(signature)
	b.write(t, "token", token)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if id, secret, _ := r.BasicAuth(); id != "ann" || secret != "secret" || r.FormValue("grant_type") != "client_credentials" || r.FormValue("scope") != "a b" {
			http.Error(w, "unknown client", http.StatusUnauthorized)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		_, _ = fmt.Fprintf(w, `{"access_token":%q,"token_type":"Bearer","expires_in":3600}`, token) // the client reports a failure
	}))
	t.Cleanup(server.Close)
	b.tokenURL = server.URL
}

func startSecured(t *testing.T) *secured {
	libraries, err := engines.Libraries("kafka")
	require.NoError(t, err)
	ports, err := engines.FreePorts(4)
	require.NoError(t, err)
	b := &secured{dir: t.TempDir(), ssl: ports[2], sasl: ports[3]}
	b.certify(t, "ann")
	b.issue(t, b.certify(t, "broker"))
	b.write(t, "password", "secret\n")
	settings := b.write(t, "server.properties", fmt.Sprintf(securedSettings, b.dir, ports[0], ports[1], ports[2], ports[3]))
	out, err := engines.Java("64m", libraries, "kafka.tools.StorageTool", "format", "--cluster-id=c2ZjLXRlc3Qtc2VjdXJlZA", "-c", settings,
		"--add-scram", "SCRAM-SHA-256=[name=ann,password=secret]", "--add-scram", "SCRAM-SHA-512=[name=ann,password=secret]").CombinedOutput()
	require.NoError(t, err, "%s", out)
	command := func() *exec.Cmd {
		return engines.Java("256m", libraries, "-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls=file://"+b.file("jwks"), "kafka.Kafka", settings)
	}
	p, err := engines.Start("Kafka", command, slog.New(slog.NewTextHandler(t.Output(), nil)), func() (err error) {
		b.root, err = kafka.Connect(ports[1:2], kafka.Security{})
		return err
	})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, p.Close()) })
	t.Cleanup(func() { require.NoError(t, b.root.Close()) })
	return b
}

// allow adds ACLs for the resources with a prefix, and waits until the broker has them.
func (b *secured) allow(t *testing.T, user string, kind sarama.AclResourceType, prefix string, operations ...sarama.AclOperation) {
	for _, o := range operations {
		resource := sarama.Resource{ResourceType: kind, ResourceName: prefix, ResourcePatternType: sarama.AclPatternPrefixed}
		acl := sarama.Acl{Principal: "User:" + user, Host: "*", Operation: o, PermissionType: sarama.AclPermissionAllow}
		require.NoError(t, b.root.Admin().CreateACLs([]*sarama.ResourceAcls{{Resource: resource, Acls: []*sarama.Acl{&acl}}}))
		eventually(t, func() bool {
			found, err := b.root.Admin().ListAcls(sarama.AclFilter{
				ResourceType: kind, ResourceName: &prefix, ResourcePatternTypeFilter: sarama.AclPatternPrefixed,
				Principal: &acl.Principal, Operation: o, PermissionType: acl.PermissionType,
			})
			return err == nil && len(found) > 0
		})
	}
}

// allowDocumented adds the ACLs that docs/reference/topics.md lists, except Create.
func (b *secured) allowDocumented(t *testing.T, user, prefix string) {
	b.allow(t, user, sarama.AclResourceTopic, prefix+".", sarama.AclOperationRead, sarama.AclOperationWrite, sarama.AclOperationDescribeConfigs, sarama.AclOperationDelete)
	b.allow(t, user, sarama.AclResourceTransactionalID, prefix+".", sarama.AclOperationWrite)
	b.allow(t, user, sarama.AclResourceGroup, prefix, sarama.AclOperationRead)
}

func (b *secured) with(user, mechanism string) kafka.Security {
	return kafka.Security{Protocol: "sasl_ssl", CA: b.file("broker.crt"), Mechanism: mechanism, User: user, PasswordFile: b.file("password")}
}

func (b *secured) address(s kafka.Security) string {
	if s.Protocol == "ssl" {
		return b.ssl
	}
	return b.sasl
}

func (b *secured) connect(t *testing.T, s kafka.Security) (*kafka.Client, *kafka.Log) {
	log := &kafka.Log{}
	c, err := kafka.Options{Log: slog.New(slog.NewTextHandler(log, nil))}.Connect([]string{b.address(s)}, s)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, c.Close()) })
	return c, log
}

func eventually(t *testing.T, f func() bool) {
	t.Helper()
	require.Eventually(t, f, 2*time.Minute, 20*time.Millisecond)
}

func TestSecuredBroker(t *testing.T) {
	sample.With(t, sample.Engines)
	b := startSecured(t)
	t.Run("sign-in", b.testSignIn)
	t.Run("documented ACLs", b.testDocumentedACLs)
	t.Run("missing ACLs", b.testMissingACLs)
	t.Run("keyed topics", b.testKeyed)
	t.Run("foreign topic", b.testForeignTopic)
	t.Run("existing topics", func(t *testing.T) { kafka.CheckExistingTopics(t, b.root, "existing") })
}

// Each method signs in as ann, both in this package and in the Java client of StateFun.
func (b *secured) testSignIn(t *testing.T) {
	b.allowDocumented(t, "ann", "in")
	require.NoError(t, b.root.Create(1, "in.a"))
	ca := b.file("broker.crt")
	oauth := b.with("ann", "OAUTHBEARER")
	oauth.TokenURL, oauth.Scope = b.tokenURL, "a b"
	var files []string
	for i, s := range []kafka.Security{
		{Protocol: "ssl", CA: ca, Cert: b.file("ann.crt"), Key: b.file("ann.key")},
		b.with("ann", "PLAIN"), b.with("ann", "SCRAM-SHA-256"), b.with("ann", "SCRAM-SHA-512"),
		oauth, {Protocol: "sasl_ssl", CA: ca, Mechanism: "OAUTHBEARER", TokenURL: "file://" + b.file("token")},
	} {
		c, _ := b.connect(t, s)
		require.NoError(t, c.Send(kafka.Record{Topic: "in.a", Value: []byte("v")}), "%+v", s)

		var properties map[string]string
		require.NoError(t, yaml.Unmarshal([]byte(strings.Join(s.JavaProperties(), "\n")), &properties))
		text := "bootstrap.servers=" + b.address(s) + "\n"
		for name, value := range properties {
			text += name + "=" + value + "\n"
		}
		files = append(files, b.write(t, fmt.Sprint("java", i), text))
		b.write(t, fmt.Sprint("java", i, ".jaas"), strings.ReplaceAll(s.JAAS(), "…", "secret"))
	}

	statefun, err := engines.Libraries("statefun")
	require.NoError(t, err)
	libraries, err := engines.Libraries("kafka")
	require.NoError(t, err)
	jackson, err := filepath.Glob(filepath.Join(libraries, "jackson-*.jar")) // OAUTHBEARER needs it, and StateFun lacks it
	require.NoError(t, err)
	classes := strings.Join(append(jackson, filepath.Join(statefun, "*")), string(filepath.ListSeparator))
	arguments := append([]string{"-XX:TieredStopAtLevel=1", "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn", "-cp", classes, "testdata/Send.java", "in.a"}, files...)
	out, err := exec.CommandContext(t.Context(), javaOfFlink(t), arguments...).CombinedOutput()
	require.NoError(t, err, "%s", out)

	oauth.User = "bob"
	for cause, s := range map[string]kafka.Security{
		"unknown client": oauth, "SASL Authentication failed": b.with("bob", "SCRAM-SHA-512"), "": {Protocol: "ssl", CA: ca}, // TLS reports the cause unreliably
	} {
		_, err := kafka.Connect([]string{b.address(s)}, s)
		require.ErrorContains(t, err, cause)
	}
}

func (b *secured) testDocumentedACLs(t *testing.T) {
	for _, prefix := range []string{"creates", "finds"} {
		b.allowDocumented(t, "ann", prefix)
		c, log := b.connect(t, b.with("ann", "SCRAM-SHA-512"))
		create := func(c *kafka.Client) {
			require.NoError(t, c.Create(1, prefix+".lag", prefix+".abort"))
			require.NoError(t, c.CreateKeyed(1, prefix+".keyed"))
			require.NoError(t, c.CreateKept(1, prefix+".kept"))
			require.NoError(t, c.CreateCompacted(1, prefix+".log"))
		}
		if prefix == "creates" {
			b.allow(t, "ann", sarama.AclResourceTopic, prefix+".", sarama.AclOperationCreate)
			_, err := c.Partitions(prefix + ".lag")
			require.ErrorContains(t, err, "does not exist", "the broker would create it if the client asked for that")
			create(c)
			kafka.CheckPartition(t, c, prefix+".partition")
		} else {
			require.ErrorContains(t, c.Create(1, prefix+".lag"), "allow the operation Create")
			create(b.root)
		}
		create(c)
		kafka.CheckGroupLag(t, c, prefix+".lag")
		kafka.CheckAbort(t, c, prefix+".abort")
		w, err := c.Writer(prefix+".log-0", prefix+".log", prefix+".kept")
		require.NoError(t, err)
		require.NoError(t, w.Commit(kafka.Record{Topic: prefix + ".log", Key: []byte("k"), Value: []byte("v")}))
		require.NoError(t, w.Close())
		require.Equal(t, "v", kafka.First(t, c, prefix+".log"))
		require.Empty(t, log.String())
	}
}

func (b *secured) testMissingACLs(t *testing.T) {
	require.NoError(t, b.root.Create(1, "few.a", "few.b"))
	b.allow(t, "bob", sarama.AclResourceTopic, "few.", sarama.AclOperationDescribe)
	b.allow(t, "bob", sarama.AclResourceTopic, "few.b", sarama.AclOperationWrite)
	c, log := b.connect(t, b.with("bob", "PLAIN"))
	require.NoError(t, c.Create(1, "few.a"))
	require.Contains(t, log.String(), "allow the operation DescribeConfigs")
	require.ErrorIs(t, c.Create(1, "other"), sarama.ErrTopicAuthorizationFailed)

	record := kafka.Record{Topic: "few.a", Value: []byte("v")}
	refused := `writing to topic "few.a": ` + sarama.ErrTopicAuthorizationFailed.Error()
	require.EqualError(t, c.Send(record), refused)
	_, err := c.Writer("few.w", "few.a")
	require.ErrorIs(t, err, sarama.ErrTransactionalIDAuthorizationFailed)
	b.allow(t, "bob", sarama.AclResourceTransactionalID, "few.", sarama.AclOperationWrite)
	w, err := c.Writer("few.w", "few.a")
	require.NoError(t, err)
	require.EqualError(t, w.Commit(record), refused)
	_ = w.Close() // may repeat the error

	r, err := c.Read("few.a", 0, kafka.Start, func(kafka.Record) {})
	require.NoError(t, err)
	eventually(t, func() bool { err = r.Err(); return err != nil })
	require.ErrorIs(t, err, sarama.ErrTopicAuthorizationFailed)
	b.allow(t, "bob", sarama.AclResourceTopic, "few.", sarama.AclOperationRead)
	eventually(t, func() bool { return r.Err() == nil })
	require.NoError(t, kafka.Close(r))
	require.Contains(t, log.String(), "a topic cannot be read")
}

// A keyed topic refuses records without a key. It is not compacted, but its retention applies.
func (b *secured) testKeyed(t *testing.T) {
	c := b.root
	set := func(topic, name, value string) {
		entries := map[string]sarama.IncrementalAlterConfigsEntry{name: {Operation: sarama.IncrementalAlterConfigsOperationSet, Value: &value}}
		require.NoError(t, c.Admin().IncrementalAlterConfig(sarama.TopicResource, topic, entries, false))
	}
	require.NoError(t, c.CreateKeyed(1, "keyed"))
	require.NoError(t, c.CreateCompacted(1, "compacted"))
	require.ErrorIs(t, c.Send(kafka.Record{Topic: "keyed", Value: []byte("v")}), sarama.ErrInvalidRecord)
	set("keyed", "segment.ms", "1")
	set("compacted", "segment.ms", "1")
	n := 0
	eventually(t, func() bool {
		n++
		key, value := []byte("k"), fmt.Append(nil, n)
		err := c.Send(kafka.Record{Topic: "keyed", Key: key, Value: value}, kafka.Record{Topic: "compacted", Key: key, Value: value})
		return err == nil && len(kafka.First(t, c, "compacted")) > 1
	})
	require.Equal(t, "1", kafka.First(t, c, "keyed"))
	set("keyed", "retention.ms", "1")
	eventually(t, func() bool {
		records, _, err := c.GroupLag("nobody", "keyed")
		return err == nil && records == 0
	})
}

// javaOfFlink returns the path of a Java executable that is as old as the Java in Flink's images.
// StateFun's Kafka client cannot sign in with SASL on Java 23 or later.
func javaOfFlink(t *testing.T) string {
	found, err := filepath.Glob("/usr/lib/jvm/*-1[17]-*/bin/java")
	require.NoError(t, err)
	require.NotEmpty(t, found, "install Java 11 or 17 in /usr/lib/jvm")
	return found[0]
}
