// This file controls a browser over its debugging protocol.

// Package browser controls a headless Chromium, for tests of web pages and for their screenshots.
package browser

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"sync"
	"time"
)

// A Browser is a Chromium process with one tab.
type Browser struct {
	cmd     *exec.Cmd
	to      io.WriteCloser
	session string // of the tab

	mu       sync.Mutex
	last     int
	waiting  map[int]chan message // by id; closed when the browser ends
	problems []string
}

// A message is a command, its result or an event (Chrome DevTools Protocol).
type message struct {
	ID      int                       `json:"id,omitempty"`
	Session string                    `json:"sessionId,omitempty"`
	Method  string                    `json:"method,omitempty"`
	Params  any                       `json:"params,omitempty"`
	Result  json.RawMessage           `json:"result,omitempty"`
	Error   *struct{ Message string } `json:"error,omitempty"`
}

type object = map[string]any

// patience is how long the browser may take for one command.
const patience = time.Minute

// Start starts a browser that keeps its data in the folder dir. The error is [exec.ErrNotFound] if there is no Chromium.
func Start(dir string) (*Browser, error) {
	exe, err := exec.LookPath("chromium")
	if err != nil {
		return nil, err
	}
	commands, to, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	from, events, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	// Without a sandbox, because that does not work for root. The browser only opens pages of the tests.
	b := &Browser{to: to, waiting: map[int]chan message{}, cmd: exec.Command(exe, "--headless", "--no-sandbox", "--disable-gpu", "--disable-dev-shm-usage",
		"--hide-scrollbars", "--remote-debugging-pipe", "--user-data-dir="+dir)}
	b.cmd.ExtraFiles = []*os.File{commands, events} // descriptors 3 and 4
	if err := b.cmd.Start(); err != nil {
		return nil, err
	}
	commands.Close()
	events.Close()
	go b.receive(from)
	var tab struct{ TargetID, SessionID string }
	if err := b.call("Target.createTarget", object{"url": "about:blank"}, &tab); err != nil {
		return nil, errors.Join(err, b.Close())
	}
	if err := b.call("Target.attachToTarget", object{"targetId": tab.TargetID, "flatten": true}, &tab); err != nil {
		return nil, errors.Join(err, b.Close())
	}
	b.session = tab.SessionID
	for _, events := range []string{"Page.enable", "Runtime.enable", "Log.enable"} {
		if err := b.call(events, nil, nil); err != nil {
			return nil, errors.Join(err, b.Close())
		}
	}
	// Otherwise it depends on the other windows of the machine whether an element can have the focus.
	if err := b.call("Emulation.setFocusEmulationEnabled", object{"enabled": true}, nil); err != nil {
		return nil, errors.Join(err, b.Close())
	}
	return b, nil
}

// Close ends the browser.
func (b *Browser) Close() error {
	_ = b.cmd.Process.Kill() // it may have ended
	_ = b.cmd.Wait()
	return b.to.Close()
}

// call sends a command and decodes its result.
func (b *Browser) call(method string, params, result any) error {
	answer := make(chan message, 1)
	b.mu.Lock()
	b.last++
	id := b.last
	b.waiting[id] = answer
	b.mu.Unlock()
	text, err := json.Marshal(message{ID: id, Session: b.session, Method: method, Params: params})
	if err != nil {
		return err
	}
	if _, err := b.to.Write(append(text, 0)); err != nil {
		return fmt.Errorf("%s: %w", method, err)
	}
	select {
	case m, ok := <-answer:
		if !ok {
			return fmt.Errorf("%s: the browser has ended", method)
		}
		if m.Error != nil {
			return fmt.Errorf("%s: %s", method, m.Error.Message)
		}
		if result == nil {
			return nil
		}
		return json.Unmarshal(m.Result, result)
	case <-time.After(patience):
		return fmt.Errorf("%s: the browser does not answer", method)
	}
}

// receive reads results and events until the browser ends.
func (b *Browser) receive(from io.ReadCloser) {
	defer from.Close()
	for r := bufio.NewReader(from); ; {
		text, err := r.ReadBytes(0)
		if err != nil {
			b.mu.Lock()
			defer b.mu.Unlock()
			for id, answer := range b.waiting {
				close(answer)
				delete(b.waiting, id)
			}
			return
		}
		var m message
		if err := json.Unmarshal(text[:len(text)-1], &m); err != nil {
			m.Method = "a message that cannot be read: " + err.Error()
		}
		b.mu.Lock()
		if answer := b.waiting[m.ID]; answer != nil {
			delete(b.waiting, m.ID)
			answer <- m
		} else if m.Method == "Runtime.exceptionThrown" || m.Method == "Log.entryAdded" && m.matters() {
			b.problems = append(b.problems, fmt.Sprintf("%s: %v", m.Method, m.Params))
		}
		b.mu.Unlock()
	}
}

// matters reports whether an entry of the browser's log is neither an error response nor mere advice.
func (m message) matters() bool {
	params, _ := m.Params.(object)
	entry, _ := params["entry"].(object)
	return entry["source"] != "network" && entry["level"] != "verbose"
}

// Problems returns the script errors since the last call, and what else the browser has logged: for example resources that the policy
// of the page forbids, but not error responses, which a page may expect.
func (b *Browser) Problems() []string {
	b.mu.Lock()
	defer b.mu.Unlock()
	list := b.problems
	b.problems = nil
	return list
}

// Open opens an address.
func (b *Browser) Open(url string) error {
	var result struct{ ErrorText string }
	if err := b.call("Page.navigate", object{"url": url}, &result); err != nil {
		return err
	}
	if result.ErrorText != "" {
		return fmt.Errorf("%s: %s", url, result.ErrorText)
	}
	return nil
}

// Show sets the size of the page, and whether the user prefers dark colours.
func (b *Browser) Show(width, height int, dark bool) error {
	scheme := "light"
	if dark {
		scheme = "dark"
	}
	return errors.Join(
		b.call("Emulation.setDeviceMetricsOverride", object{"width": width, "height": height, "deviceScaleFactor": 1, "mobile": width < 500}, nil),
		b.call("Emulation.setEmulatedMedia", object{"features": []object{{"name": "prefers-color-scheme", "value": scheme}}}, nil),
	)
}

// Run runs a script in the page and decodes its value. If that is a promise, Run waits for it.
func (b *Browser) Run(script string, value any) error {
	var answer struct {
		Result           struct{ Value json.RawMessage }
		ExceptionDetails *struct{ Exception struct{ Description string } }
	}
	if err := b.call("Runtime.evaluate", object{"expression": script, "awaitPromise": true, "returnByValue": true}, &answer); err != nil {
		return err
	}
	if e := answer.ExceptionDetails; e != nil {
		return fmt.Errorf("%s: %s", script, e.Exception.Description)
	}
	if value == nil {
		return nil
	}
	return json.Unmarshal(answer.Result.Value, value)
}

// Press presses a key, such as Enter or Tab, or types text.
func (b *Browser) Press(keys ...string) error {
	for _, key := range keys {
		codes := map[string]int{"Tab": 9, "Enter": 13, "Escape": 27}
		if codes[key] == 0 {
			if err := b.call("Input.insertText", object{"text": key}, nil); err != nil {
				return err
			}
			continue
		}
		press := object{"type": "keyDown", "key": key, "code": key, "windowsVirtualKeyCode": codes[key]}
		if key == "Enter" {
			press["text"] = "\r"
		}
		if err := b.call("Input.dispatchKeyEvent", press, nil); err != nil {
			return err
		}
		if err := b.call("Input.dispatchKeyEvent", object{"type": "keyUp", "key": key, "code": key, "windowsVirtualKeyCode": codes[key]}, nil); err != nil {
			return err
		}
	}
	return nil
}

// Screenshot returns a picture of the page as PNG.
func (b *Browser) Screenshot() ([]byte, error) {
	var result struct{ Data []byte }
	err := b.call("Page.captureScreenshot", object{"format": "png"}, &result)
	return result.Data, err
}
