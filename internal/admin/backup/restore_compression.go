package backup

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"time"

	"clusternode/internal/admin/savings"
	"clusternode/internal/admin/topology"
	"clusternode/internal/sharedstate"
)

// compressionPatience is how long a node may take to begin compressing new values. With an LFU policy, they count as
// idle only after over a minute.
const compressionPatience = 90 * time.Second

const listDepthDirective = "list-compress-depth"

// settingChange returns the value that the restore gives a shared setting, or "" if that stays.
func (r *sharedRestore) settingChange(name string) (string, error) {
	if r.backup == nil {
		return "", nil
	}
	wanted, _ := r.backup.Get(sharedstate.Setting, name)
	if wanted == "" {
		return "", nil
	}
	state, err := dumpShared(r.node())
	if err != nil {
		return "", err
	}
	current, shared := state.Get(sharedstate.Setting, name)
	if current == wanted || shared && !r.Replace {
		return "", nil
	}
	return wanted, nil
}

// turnOnCompression restores the settings that turn compression on before the keys, which may fit only with them.
func (r *sharedRestore) turnOnCompression() error {
	depth, err := r.listDepthChange()
	if depth > 0 { // A list keeps the depth that it was restored with.
		value := strconv.Itoa(depth)
		hasIt := func(n *topology.Node) bool { return n.Setting(listDepthDirective) == value }
		err = r.setEarly(listDepthDirective, value, r.target.view.Alive(), hasIt)
	}
	if err != nil {
		return err
	}
	const name = topology.CompressionDirective
	if change, err := r.settingChange(name); change != "yes" {
		return err
	}
	return r.setEarly(name, "yes", r.target.view.Primaries(), (*topology.Node).Compresses)
}

// listDepthChange returns the list-compress-depth that the restore sets before the keys, or 0.
func (r *sharedRestore) listDepthChange() (int, error) {
	change, err := r.settingChange(listDepthDirective)
	depth, _ := strconv.Atoi(change) // "" is no change
	return depth, err
}

// setEarly sets a shared setting, and waits until it is in effect on the given nodes.
func (r *sharedRestore) setEarly(name, value string, nodes []*topology.Node, inEffect func(*topology.Node) bool) error {
	r.noteChanged(sharedstate.Change{Kind: sharedstate.Setting, Name: name})
	if r.DryRun {
		return nil
	}
	if _, err := r.node().Conn.Do("CLUSTER", "CONFIG", "SET", name, value); err != nil {
		return fmt.Errorf("cannot turn %s on: %w\n--no-settings leaves out the settings", name, err)
	}
	err := r.Await(replicationLimit, func() error {
		if at := slices.IndexFunc(nodes, func(n *topology.Node) bool { return !inEffect(n) }); at >= 0 {
			return fmt.Errorf("%s is not in effect on %s yet", name, nodes[at].Addr)
		}
		return nil
	})
	if err != nil { // The data may fit anyway.
		r.Note("Going on without compression: %v", err)
	}
	return nil
}

// requirePlainRoom fails if the backup turns value-compression off, and a primary's data fits only with it.
func (r *sharedRestore) requirePlainRoom() error {
	if change, err := r.settingChange(topology.CompressionDirective); change != "no" {
		return err
	}
	for _, n := range r.target.view.Primaries() {
		state := r.target.state(n)
		if limit := r.maxMemory(); limit > 0 {
			state.MaxMemory = limit
		}
		state.UsedMemory += state.CompressionSaving
		if state.CompressionSaving > 0 && state.Overfull() {
			return fmt.Errorf("%s would need %d bytes with the source's %s no, but its maxmemory is %d",
				n.Addr, state.UsedMemory, topology.CompressionDirective, state.MaxMemory)
		}
	}
	return nil
}

// awaitCompression waits while a primary above limit is still compressing the restored values, and returns its memory.
func (r *sharedRestore) awaitCompression(n *topology.Node, limit int64) (used int64, err error) {
	used = r.target.state(n).UsedMemory
	if !n.Compresses() {
		return used, nil
	}
	r.Note("Waiting for %s to compress its values, so that they fit into the source's maxmemory ...", n.Addr)
	for lowest, since := used, time.Now(); used > limit && time.Since(since) < compressionPatience; {
		if !r.Sleep(evictionPoll) {
			return used, errInterrupted
		}
		state, err := topology.ReadPrimaryState(n)
		if err != nil {
			return used, err
		}
		if used = state.UsedMemory; used < lowest-lowest/100 {
			lowest, since = used, time.Now()
		}
	}
	return used, nil
}

// compressionForecast is the part of a dry run for the primaries that will compress.
type compressionForecast struct {
	limits    map[string]savings.Limits // by the IDs of those primaries; constant
	listDepth map[string]int            // by the IDs of all primaries; constant
	estimator *savings.Estimator
}

func (w *writer) newCompressionForecast() (compressionForecast, error) {
	sampleBytes := int64(savings.SampleBytes)
	if w.dataMemory > 0 {
		sampleBytes = min(sampleBytes, w.dataMemory/8)
	}
	f := compressionForecast{map[string]savings.Limits{}, map[string]int{}, savings.NewEstimator(int(sampleBytes))}
	change, err := w.shared.settingChange(topology.CompressionDirective)
	if err != nil {
		return f, err
	}
	newDepth, err := w.shared.listDepthChange()
	if err != nil {
		return f, err
	}
	for _, n := range w.target.view.Primaries() {
		depth, _ := strconv.Atoi(n.Setting(listDepthDirective)) // 0 if the node withholds it
		f.listDepth[n.ID] = cmp.Or(newDepth, depth)
		if change == "yes" || change == "" && !w.target.state(n).Foreign && n.Compresses() {
			f.limits[n.ID] = savings.ReadLimits(n.Conn).WithListDepth(f.listDepth[n.ID])
		}
	}
	return f, nil
}

// plainMemory returns the memory of a key without value-compression, and samples the value if its primary has that.
func (r *dealer) plainMemory(to *sender, db int, key, payload []byte, hasTTL bool) (int64, error) {
	f := &r.s.forecast.compression
	limits, compresses := f.limits[to.to.ID]
	if !compresses {
		return r.converter.Memory(key, payload, hasTTL, f.listDepth[to.to.ID])
	}
	v, err := r.decoder.Decode(limits, len(key), payload, hasTTL)
	if err == nil {
		f.estimator.Add(savings.Place{Node: to.to.ID, DB: db}, v, 1)
	}
	return v.Memory, err
}
