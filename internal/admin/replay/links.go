package replay

import "fmt"

// joinLinked puts a key into one group with the keys that its DUMP payload links to. A write to a
// time series also changes its destinations, which the stream does not name.
func (j *job) joinLinked(k keyID, db int, payload []byte) error {
	names, err := j.converter.Links(payload)
	for _, name := range names {
		other := identify(j.Pinning, db, name)
		j.groups.join(k.unit(), other.unit())
	}
	if err != nil {
		return fmt.Errorf("cannot read the rules of a time series: %w", err)
	}
	return nil
}
