// Package records makes values for tests of value-compression.
package records
