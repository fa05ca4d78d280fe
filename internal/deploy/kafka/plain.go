// This file signs in with PLAIN (RFC 4616), with the password that its file has at that moment.
//
// The client library has no callback for this password, and reads its configuration without a lock. So the connection replaces the request that
// has the password. To see it, the connection must be above TLS, which it therefore takes over from the library.

package kafka

import (
	"crypto/tls"
	"encoding/binary"
	"net"

	"github.com/IBM/sarama"
	"github.com/twmb/franz-go/pkg/kmsg"
)

type dialer interface {
	Dial(network, address string) (net.Conn, error)
}

// dialWith makes the client library open its TCP connections with d.
func dialWith(conf *sarama.Config, d dialer) {
	if above, ok := conf.Net.Proxy.Dialer.(plainDialer); ok {
		above.tcp = d
		d = above
	}
	conf.Net.Proxy.Enable, conf.Net.Proxy.Dialer = true, d
}

// A plainDialer opens connections that sign in with the present password.
type plainDialer struct {
	security Security
	tcp      dialer
	tls      *tls.Config // nil without TLS
}

// renewPlain makes the client library use a plainDialer. The settings for TLS must be complete.
func (s Security) renewPlain(conf *sarama.Config) {
	dialWith(conf, plainDialer{s, &net.Dialer{Timeout: conf.Net.DialTimeout}, conf.Net.TLS.Config})
	conf.Net.TLS.Enable, conf.Net.TLS.Config = false, nil
}

// Dial opens a connection to a broker.
func (d plainDialer) Dial(network, address string) (net.Conn, error) {
	conn, err := d.tcp.Dial(network, address)
	if err != nil {
		return nil, err
	}
	if d.tls != nil {
		config := d.tls.Clone()
		config.ServerName, _, _ = net.SplitHostPort(address) // it has been dialed
		conn = tls.Client(conn, config)
	}
	return plainConn{conn, d.security}, nil
}

type plainConn struct {
	net.Conn
	security Security
}

// Write sends a request. The client library passes each in one call. It begins with its size, key, version and correlation id.
func (c plainConn) Write(request []byte) (int, error) {
	if len(request) < 12 || kmsg.Key(binary.BigEndian.Uint16(request[4:])) != kmsg.SASLAuthenticate {
		return c.Conn.Write(request)
	}
	password, err := c.security.password()
	if err != nil {
		return 0, err
	}
	version, correlation := int16(binary.BigEndian.Uint16(request[6:])), int32(binary.BigEndian.Uint32(request[8:]))
	renewed := &kmsg.SASLAuthenticateRequest{Version: version, SASLAuthBytes: []byte("\x00" + c.security.User + "\x00" + password)}
	formatter := kmsg.NewRequestFormatter(kmsg.FormatterClientID(clientID))
	if _, err := c.Conn.Write(formatter.AppendRequest(nil, renewed, correlation)); err != nil {
		return 0, err
	}
	return len(request), nil
}
