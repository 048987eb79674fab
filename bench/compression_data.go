//go:build linux

package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"clusternode/bench/load"
	"clusternode/internal/testing/testserver"
)

// readData reads the data sets whose paths are not empty.
func (c *compressionRun) readData(recordsPath, pagesDir string) (err error) {
	if recordsPath != "" {
		if c.records, err = readRecords(recordsPath, c.dataBytes); err != nil {
			return fmt.Errorf("-records: %w", err)
		}
		c.describe("records", c.records)
	}
	if pagesDir != "" {
		if c.pages, err = readPages(pagesDir, c.dataBytes); err != nil {
			return fmt.Errorf("-pages: %w", err)
		}
		c.describe("pages", c.pages)
	}
	return nil
}

func (c *compressionRun) describe(name string, values []string) {
	size := totalLength(values)
	fmt.Fprintf(c.report.out, "%d different %s, %.1f MB, %d bytes on average\n",
		len(values), name, float64(size)/1e6, size/len(values))
	if size < c.dataBytes {
		fmt.Fprintf(c.report.out, "warning: there are fewer %s than -megabytes asks for\n", name)
	}
}

// readRecords returns different lines of a file, each of them a JSON object.
func readRecords(path string, wantBytes int) ([]string, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	return drawDistinct(slices.Collect(strings.Lines(string(text))), wantBytes, func(line string) (string, error) {
		line = strings.TrimSpace(line)
		if line != "" && (line[0] != '{' || !json.Valid([]byte(line))) {
			return "", fmt.Errorf("a line is not a JSON object: %.60q", line)
		}
		return line, nil
	})
}

// readPages returns the contents of different .html files below dir.
func readPages(dir string, wantBytes int) ([]string, error) {
	var paths []string
	// The trailing separator makes WalkDir follow dir if it is a symbolic link.
	err := filepath.WalkDir(dir+"/", func(path string, entry fs.DirEntry, err error) error {
		if err == nil && entry.Type().IsRegular() && filepath.Ext(path) == ".html" {
			paths = append(paths, path)
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	return drawDistinct(paths, wantBytes, func(path string) (string, error) {
		text, err := os.ReadFile(path)
		return string(text), err
	})
}

// drawDistinct reads the sources in a fixed random order until it has wantBytes. It skips empty values, and repeated
// ones, which would flatter a dictionary.
func drawDistinct(sources []string, wantBytes int, read func(source string) (string, error)) ([]string, error) {
	var values []string
	seen := map[string]bool{"": true}
	for _, i := range fixedOrder(len(sources)) {
		if wantBytes <= 0 {
			break
		}
		value, err := read(sources[i])
		if err != nil {
			return nil, err
		}
		if !seen[value] {
			seen[value] = true
			values = append(values, value)
			wantBytes -= len(value)
		}
	}
	if len(values) == 0 {
		return nil, errors.New("found no data")
	}
	return values, nil
}

// fixedOrder returns the same random permutation in every run.
func fixedOrder(n int) []int { return rand.New(rand.NewPCG(1, 1)).Perm(n) }

func totalLength(values []string) int {
	total := 0
	for _, v := range values {
		total += len(v)
	}
	return total
}

// kibibytes cuts text into values of 1 KiB, and drops the rest.
func kibibytes(text string) []string {
	var values []string
	for ; len(text) >= 1<<10; text = text[1<<10:] {
		values = append(values, text[:1<<10])
	}
	return values
}

// randomValues returns incompressible values of 1 KiB.
func randomValues(totalBytes int) []string {
	data := make([]byte, totalBytes)
	_, _ = rand.NewChaCha8([32]byte{}).Read(data) // never fails
	return kibibytes(string(data))
}

func numberedKey(i int) string { return string(load.AppendKey(nil, uint64(i))) }

// asStrings returns a SET for each value.
func asStrings(values []string) [][]string {
	commands := make([][]string, len(values))
	for i, value := range values {
		commands[i] = []string{"SET", numberedKey(i), value}
	}
	return commands
}

// asHashes returns an HSET for each JSON object that has members. A member that is not a string keeps its JSON text.
func asHashes(records []string) ([][]string, error) {
	var commands [][]string
	for i, record := range records {
		command := []string{"HSET", numberedKey(i)}
		decoder := json.NewDecoder(strings.NewReader(record))
		if _, err := decoder.Token(); err != nil {
			return nil, err
		}
		for decoder.More() {
			field, err := decoder.Token()
			if err != nil {
				return nil, err
			}
			var raw json.RawMessage
			if err := decoder.Decode(&raw); err != nil {
				return nil, err
			}
			value := string(raw)
			if raw[0] == '"' {
				if err := json.Unmarshal(raw, &value); err != nil {
					return nil, err
				}
			}
			command = append(command, fmt.Sprint(field), value)
		}
		if len(command) > 2 {
			commands = append(commands, command)
		}
	}
	return commands, nil
}

// storeAll sends the commands in batches, which are small so that the client's buffers add little to the server's size.
func (r *running) storeAll(commands [][]string) error {
	const batchBytes = 64 << 10
	conn, err := testserver.Dial(r.Addr)
	if err != nil {
		return err
	}
	defer conn.Close()
	var text []byte
	var keys []string
	for i, command := range commands {
		text = testserver.AppendCommand(text, command...)
		keys = append(keys, command[1])
		if len(text) < batchBytes && i < len(commands)-1 {
			continue
		}
		if _, err := missesOf(conn, text, keys); err != nil {
			return fmt.Errorf("%s: %w", r.Binary.Name, err)
		}
		text = text[:0]
		keys = keys[:0]
	}
	return nil
}

// checkStored reads back the last value of every hundredth command, so that lost data cannot pass for a saving.
func (r *running) checkStored(commands [][]string) error {
	conn, err := testserver.Dial(r.Addr)
	if err != nil {
		return err
	}
	defer conn.Close()
	for i := 0; i < len(commands); i += 100 {
		command := commands[i]
		last := len(command) - 1
		read := []string{"GET", command[1]}
		if command[0] == "HSET" {
			read = []string{"HGET", command[1], command[last-1]}
		}
		v, err := conn.Do(read...)
		if err != nil {
			return err
		}
		if v.Null || v.Str != command[last] {
			return fmt.Errorf("%s: %q did not return what was stored", r.Binary.Name, read)
		}
	}
	return nil
}
