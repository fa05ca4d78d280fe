// This file opens further connections to a client's cluster.

package kafka

// Clone returns a client with the same settings and connections of its own. A broker serves one request of a connection at a time, so
// slow requests need one.
func (c *Client) Clone() (*Client, error) { return c.options.Connect(c.brokers, c.security) }
