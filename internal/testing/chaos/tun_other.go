//go:build !linux

package chaos

import (
	"errors"
	"os"
)

func openTun(string) (*os.File, error) {
	return nil, errors.New("packets can be delayed on Linux only")
}
