package profile

import (
	"bytes"
	"fmt"
	"os"
	"strings"

	"clusternode/config"
	"clusternode/internal/encoding/textfile"
)

// Warnings describes the risks of a profile that Read has returned for path.
func Warnings(path string, p Profile) (warnings []string) {
	if info, err := os.Stat(path); err == nil && info.Mode().IsRegular() && info.Mode().Perm()&0o044 != 0 && p.Password != "" {
		warnings = append(warnings, fmt.Sprintf("Other users can read the password in the profile %s. Restrict the file with chmod 600.", path))
	}
	if found := textfile.InvisibleEdges(p.Password); found != "" {
		warnings = append(warnings, fmt.Sprintf("The password in the profile %s %s.", path, found))
	}
	return warnings
}

// SetPassword changes the password of a profile, and keeps its other lines and its permissions. A crash leaves the old
// or the new file.
func SetPassword(path, password string) error {
	if err := checkRegular(path); err != nil {
		return err
	}
	return setKey(path, "password", password)
}

func checkRegular(path string) error {
	if info, err := os.Stat(path); err == nil && !info.Mode().IsRegular() {
		return fmt.Errorf("%s is not a regular file", path)
	}
	return nil
}

// setKey replaces the lines of a key with one.
func setKey(path, key string, values ...string) error {
	text, err := readFile(path)
	if err != nil {
		return err
	}
	var b strings.Builder
	pending := line(key, values...)
	for old := range bytes.Lines(text) {
		if words, _ := splitLine(old); len(words) > 0 && strings.EqualFold(words[0], key) {
			b.WriteString(pending)
			pending = ""
			continue
		}
		b.Write(old)
		if !bytes.HasSuffix(old, []byte("\n")) {
			b.WriteByte('\n')
		}
	}
	return config.ReplaceFile(path, b.String()+pending)
}
