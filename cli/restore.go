package cli

import (
	"fmt"
	"strings"
)

var restoreVerb = verb{
	name: "restore", args: "HOST:PORT", least: 1, most: 1,
	summary: "bring the keys of a backup, or of dump files, into the cluster",
	story: `Reads a backup, or any folder of dump files (*.rdb), or one such file, and sends each key to the primary
that owns its slot, with its time to live. The cluster may have any number of nodes, and keys of its
own. All files are first read and compared with the sizes and checksums in backup.json, if there is one.
If a file is damaged, missing or not listed there, nothing is changed.
Function libraries are loaded into every primary before the keys.

Keys that have expired are left out, and so is what a cluster or this kind of server cannot have: keys
of other databases than 0, libraries that do not load, forms of values that only later versions know.
That is told, and the exit status is 1 then.`,
	example: "clusternode cluster restore 10.0.0.4:7000 --from /backups/monday --yes",
	options: []string{"from", "replace", "yes"},
	means:   map[string][2]string{"from": {"DIR", "folder with dump files, or one such file"}},
	run:     runRestore,
}

// restoreResult is what restore prints as JSON.
type restoreResult struct {
	Keys      int      `json:"keys_restored"`
	Expired   int      `json:"keys_expired"`
	Elsewhere int      `json:"keys_in_other_databases"`
	Strays    int      `json:"keys_of_other_shards"`
	Refused   []string `json:"keys_left_out"`
	Libraries []string `json:"functions_left_out"`
}

func runRestore(s *session) (any, error) {
	if s.o.from == "" {
		return nil, usagef("--from DIR says where the dump files are")
	}
	dumps, err := findDumps(s.o.from)
	if err != nil {
		return nil, fmt.Errorf("%w; nothing was changed", err)
	}
	found, err := s.survey(dumps)
	if err != nil {
		return nil, fmt.Errorf("%w; nothing was changed", err)
	}
	v, err := s.lookServed()
	if err != nil {
		return nil, err
	}
	defer v.close()
	if err := s.confirm(fmt.Sprintf("Restore %s of %s?", count(found.keys[keyWanted], "key"), count(len(dumps), "file"))); err != nil {
		return nil, err
	}
	r, err := s.newRestorer(v, found)
	defer r.close()
	if err == nil {
		err = r.restoreLibraries(v)
	}
	if err == nil {
		err = r.all(dumps)
	}
	r.progress.end()
	result := r.report()
	if err != nil {
		return result, fmt.Errorf("%w\n%s are in the cluster; to go on, start again with --replace", err, count(result.Keys, "key"))
	}
	s.out.okf("%s restored.", count(result.Keys, "key"))
	return result, s.leftOut(result, found)
}

// leftOut tells what is not in the cluster.
func (s *session) leftOut(r *restoreResult, found *surveyed) error {
	if r.Expired > 0 {
		s.out.sayf("%s have expired.", count(r.Expired, "key"))
	}
	if r.Strays > 0 {
		s.out.sayf("%s stood in files of shards that had not their slots, and were not served.", count(r.Strays, "key"))
	}
	var what []string
	add := func(n int, text string) {
		if n > 0 {
			what = append(what, text)
		}
	}
	add(r.Elsewhere, count(r.Elsewhere, "key")+" of other databases than 0, which a cluster does not have")
	add(len(r.Refused), count(len(r.Refused), "key")+" with values that these nodes cannot take: "+someOf(r.Refused))
	add(len(r.Libraries), "function libraries that were not loaded on every primary: "+someOf(r.Libraries))
	add(len(found.modules), "what modules have beside their keys: "+someOf(found.modules))
	if len(what) == 0 {
		return nil
	}
	return fmt.Errorf("left out: %s", strings.Join(what, "; "))
}

// someOf names the first ones of many.
func someOf(names []string) string {
	const most = 10
	out := make([]string, 0, most)
	for _, n := range names[:min(len(names), most)] {
		out = append(out, fmt.Sprintf("%q", n))
	}
	if len(names) > most {
		out = append(out, "...")
	}
	return strings.Join(out, " ")
}
