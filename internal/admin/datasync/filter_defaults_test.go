package datasync

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestDifferingFilterDefaults(t *testing.T) {
	sources := []map[string]string{{"bf-error-rate": "0.01", "cf-bucket-size": "2", "cf-initial-size": "1024"}}
	targets := []map[string]string{{"bf-error-rate": "0.01", "cf-bucket-size": "2"}, {"cf-bucket-size": "4"}, {}}
	require.Equal(t, []string{"cf-bucket-size"}, differingNames(sources, targets))
}
