package rotate

import (
	"io"
	"os"

	"clusternode/config"
	"clusternode/internal/encoding/textfile"
)

// ReadSecretFile returns the text of a file with a password or a secret. It cuts off one that is far too long.
// Errors leave out the name, in case it is the value itself.
func ReadSecretFile(name string) (string, error) {
	f, err := os.Open(name)
	if err != nil {
		return "", config.Reason(err)
	}
	defer f.Close()
	content, err := io.ReadAll(io.LimitReader(f, 4*MaxLength)) // too long in any encoding
	if err == nil {
		content, err = textfile.Decode(content)
	}
	return string(content), config.Reason(err)
}

// Warning describes invisible characters around a new password or secret, or returns "".
func Warning(kind, value string) string {
	if found := textfile.InvisibleEdges(value); found != "" {
		return "The new " + kind + " " + found + "."
	}
	return ""
}
