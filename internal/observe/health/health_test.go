package health

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/storage/compression"
	"clusternode/metrics"
)

// examples has, for each state that a node can find in itself, facts with only that state.
var examples = map[Kind]Facts{
	Stalled:          {Stall: "slot 7 is locked"},
	Loading:          {Loading: true, Replica: true, Down: "why"},
	Recovering:       {Recovering: true, Down: "why"},
	ScriptBusy:       {ScriptBusy: true},
	Paused:           {Paused: true},
	ShuttingDown:     {ShuttingDown: true, Paused: true},
	ClusterDown:      {Down: "a=b, c\r\nwarning_injected:1"},
	OutOfMemory:      {Memory: 1001, MaxMemory: 1000},
	ExpirationBehind: {Expiration: Expiration{Behind: expirationPatience}},
	MemoryNearLimit:  {Memory: 901, MaxMemory: 1000},
	MaxClients:       {Clients: 5, MaxClients: 5},
	TooFewReplicas:   {TooFewReplicas: true},
	Durability:       {Synchronous: true, Recovering: true, WaitsFor: "a replica"},
	RDBSaveFailed:    {RDBFailed: true},
	WriteLogStopped:  {WriteLogFailed: true},
	AOFWriteFailed:   {AOFError: "No space left on device"},
	AOFRewriteFailed: {AOFRewriteFailed: true},
	AOFBehind:        {AOFBehind: true},
	NodesConfFailed:  {NodesConfError: "read-only file system"},
	CPUStarved:       {Starved: true},
	DiskHung:         {DiskHangs: true},
	AwaitsPrimary:    {Replica: true, AwaitsPrimary: true, Link: Link{Up: true}},
	LinkDown:         {Replica: true, RefusesOwnMasterauth: true},
	Syncing:          {Replica: true, Loading: true, Link: Link{Syncing: true}},
	Lagging:          {Followers: []Follower{{Address: "a:1", SilentSeconds: 10}, {Address: "b:1", BehindBytes: 1 << 30}}},
	RolledBack:       {Directory: Directory{RolledBack: true, Blocked: true}},
	DuplicateID:      {Directory: Directory{Duplicate: true}},
	KeepsData:        {Replica: true, PrimaryWentBack: true, Link: Link{Refusal: "its primary has restarted with an older state"}},
	LacksType:        {RefusedReplica: "replica 10.0.0.2:6379 does not support the data type array"},
	SyncFailed:       {FullSync: FullSync{FailedReplica: "10.0.0.2:6379", Failure: "it exceeded client-output-buffer-limit"}},
	NoRoom:           {Replica: true, Link: Link{NoRoom: true, Failure: "the disk is full"}},
	NoDiskBuffer:     {FullSync: FullSync{DiskProblem: "repl-disk-buffer-limit is reached"}},
	Diverged:         {Replica: true, Link: Link{Up: true, Diverged: "vadd"}},
	Mismatch:         {Replica: true, Link: Link{Up: true, Mismatch: true}},
	Unverified:       {Replica: true, Link: Link{Up: true, Unverified: true}},
	NotInSync:        {Replica: true, Synchronous: true, Link: Link{Up: true}},
	QueueFull:        {Replica: true, Link: Link{Up: true, QueueFull: true}},
	SingleCopy:       {Synchronous: true},
	NoFailover:       {Replica: true, Voters: 2, Link: Link{Up: true}},
	Credentials:      {RefusesOwnMasterauth: true},
	ProxyLinkDown:    {ProxyUnreachable: "127.0.0.1:7000 (connection refused)"},
	Uncovered:        {Uncovered: 1},
	BusLinkDown:      {Unlinked: 1},
	OpenSlots:        {OpenSlots: 1},
	Resharding:       {OpenSlots: 1, MovingKeys: true},
	PinningDiffers:   {OtherPinning: "id"},
	VoterUnreachable: {Layout: layoutOf("p* r*:p w*-")},
	VoterAbstains:    {Layout: layoutOf("p* r*:p w*!")},
	VotersWaiting:    {Layout: &Layout{Members: []Member{{OwnsSlots: true}}, Wanted: 3, WaitsFor: "3 nodes"}},
	TooFewVoters:     {Layout: layoutOf("p* r:p")},
	IdleWitness:      {Layout: layoutOf("p r:p w")},
	AutopilotPaused:  {Autopilot: Autopilot{State: "paused", Paused: "An operator has paused it."}},
	AutopilotWaiting: {Autopilot: Autopilot{State: "forming", WaitsFor: "6 nodes"}},
	JoinNotRecorded:  {Autopilot: Autopilot{State: "idle", JoinNotRecorded: "Read-only file system"}},
	RepeatedDamage:   {Autopilot: Autopilot{State: "idle", Damages: 2}},
	SeedsStale:       {Autopilot: Autopilot{State: "idle", StaleSeeds: StaleSeeds{Entries: "10.0.0.1:6379"}}},

	CompressionUneven:   {Compression: compression.Status{Enabled: true, Without: "10.0.0.2:6379"}},
	CertificateExpiring: {Certificate: Certificate{Expires: time.Unix(1e9, 0), Left: renewalTime, Lifetime: 12 * renewalTime}},
	VotersInOneZone:     {Layout: layoutOf("p*@a r*:p@a s*:p@b t:p@c")},

	RegionLost:           {Layout: withoutVoters(layoutOf("p-/a s:p/b"))},
	PromotionIncomplete:  {Layout: inState(Regions{State: "promoting", Active: "a", Promoted: "a"})},
	RegionsWaiting:       {Layout: inState(Regions{State: "starting", WaitsFor: "node n to have a region"})},
	RegionSwitching:      {Layout: inState(Regions{State: "switching", Active: "a", Next: "b"})},
	RegionDetached:       {Layout: inState(Regions{State: "on", Active: "a", Detached: []string{"b"}})},
	RegionTooSmall:       {Layout: layoutOf(activeRegion + "s:p/b")},
	RegionUnset:          {Layout: layoutOf(twoRegions + " n:p")},
	PrimaryOutsideRegion: {Layout: layoutOf("p*:s/a q*:s/a r*:s/a s/b t:s/b u:s/b")},
	StandbyMissing:       {Layout: layoutOf(activeRegion + "s~:p/b t~:p/b w/b")},
	StandbyUnreachable:   {Layout: layoutOf(activeRegion + "s-:p/b")},
	StandbyLagging:       {Replica: true, Link: Link{Up: true}, Standby: Standby{Is: true, Lag: time.Minute}},
	DeletionWaiting:      {Standby: Standby{DeletionWaitsFor: "a standby"}},
	NoReplica:            {Standby: Standby{Protected: true, OnlyStandbys: true}},
	BacklogTooSmall:      {Standby: Standby{Protected: true, Backlog: Backlog{Bytes: 1 << 20, BytesPerSecond: 1 << 19}}},
	UsersNotShared:       {Standby: Standby{Protected: true, OtherUsers: true}},
	FunctionsNotShared:   {Standby: Standby{Protected: true, Libraries: true}},

	ArchiveStoreFailing:      {Archive: Archive{Error: "Access Denied."}},
	ArchiveBehind:            {Archive: Archive{Age: time.Minute, MaxDelay: time.Second}},
	ArchiveGap:               {Archive: Archive{Gap: true, Age: time.Hour}},
	ArchiveStarting:          {Archive: Archive{Starting: true, Age: time.Hour}},
	ArchiveSpoolKept:         {Archive: Archive{OldSpools: "writes are kept"}},
	ArchiveMaintenanceFailed: {Archive: Archive{MaintenanceError: "Access Denied."}},

	SearchBuilding:   {Search: Search{LongestBuild: time.Minute}},
	SearchBehind:     {Search: Search{LongestQueue: 1 << 20}},
	SearchSaveFailed: {Search: Search{SaveError: "no space left on device"}},
	SearchSkipped:    {Search: Search{Skipped: 1}},

	TenantsUnprotected:   {Tenants: Tenants{Unprotected: true}},
	TenantsOvercommitted: {MaxMemory: 1000, Tenants: Tenants{Promised: 1001}},
	TenantFunctionsFull:  {Tenants: Tenants{LibrariesFull: true}},
	TenantOverShare:      {Tenants: Tenants{OverShare: []string{"a"}}},
	TenantFull:           {Tenants: Tenants{Full: strings.Fields("a b c d e f")}},
	TenantUnknown:        {Tenants: Tenants{Unknown: []int{1 << 30}}},

	DataRetained: {Retained: Retained{Sets: []RetainedSet{{Reason: "a reason"}}}},
	RetainFailed: {Retained: Retained{Failure: "no space"}},

	SharedLagging:     {Shared: Shared{State: "fetching", Version: 2, Applied: 1, Behind: 2 * maxSharedLag}},
	SharedWaiting:     {Shared: Shared{State: "starting", WaitsFor: "the fixed voters to start"}},
	SharedApplyFailed: {Shared: Shared{State: "current", Behind: maxSharedLag, Problems: []string{"a setting", "a user"}}},
	SharedSaveFailed:  {Shared: Shared{SaveError: "read-only file system"}},
}

func kinds(f Facts) (list []Kind) {
	for _, found := range f.Findings() {
		list = append(list, found.Kind)
	}
	return list
}

func TestEveryStateIsFoundAndPublished(t *testing.T) {
	registry := metrics.New("redis", metrics.Section[*Report]{Title: "Health", Items: Fields()})
	for _, s := range Catalog {
		f, has := examples[s.Kind]
		if !has {
			require.True(t, s.Compared, "no example of %s", s.Kind)
			continue
		}
		require.Equal(t, []Kind{s.Kind}, kinds(f))
		if s.Kind.OfArchive() {
			require.Empty(t, f.NotReady(), s.Kind)
		}
		want := f.Findings()[0]
		require.Equal(t, want.Command != "", strings.HasSuffix(want.Text, ":"), "%s: %s", s.Kind, want.Text)

		info := string(registry.Info(nil, &Report{Findings: f.Findings(), Setting: func(name string) string { return name + " 1" }}))
		require.NotContains(t, info, "=")
		found, settings, ok := Parse(info + "\r\n# Later\r\nproblem_of_another_section:1\r\n")
		require.True(t, ok)
		require.Len(t, found, 1)
		if s.Kind == ClusterDown { // its text was escaped
			want.Text = found[0].Text
		}
		require.Equal(t, Finding{s.Kind, s.Warning, want.Text, want.Command}, found[0])
		require.Equal(t, "maxmemory-policy 1", settings["maxmemory-policy"])
	}
}

func TestHealthyFacts(t *testing.T) {
	for _, f := range []Facts{
		{},
		{Replica: true, Link: Link{Up: true}, Voters: 3, FixedVoters: true, Layout: layoutOf("p*@a r*:p@a w*@b")},
		{Witness: true, Synchronous: true, TooFewReplicas: true, RefusesOwnMasterauth: true},
		{Layout: &Layout{Members: []Member{{Up: true, Witness: true}}, Wanted: 3, WaitsFor: "slots"}},
		{Spare: true, Synchronous: true, TooFewReplicas: true, Autopilot: Autopilot{State: "idle"}},
		{Autopilot: Autopilot{State: "observing", WaitsFor: "more nodes"}},
		{Certificate: Certificate{Expires: time.Unix(1e9, 0), Left: 8 * time.Hour, Lifetime: 24 * time.Hour}},
		{Archive: Archive{Age: 70 * time.Second, MaxDelay: time.Minute}},
		{Archive: Archive{Starting: true, Age: time.Second}},
		{Expiration: Expiration{Behind: expirationPatience - 1}},
		{Memory: 2000, MaxMemory: 1000, CanEvict: true},
		{Replica: true, Voters: 3, Link: Link{Up: true}, Memory: 950, MaxMemory: 1000},
		{Replica: true, Synchronous: true, InSync: true, Link: Link{Up: true}},
		{Voters: 1, Synchronous: true, InSyncReplicas: 1, Followers: []Follower{{SilentSeconds: 2, BehindBytes: 1 << 20}}},
	} {
		require.Empty(t, kinds(f), "%+v", f)
	}
}

func TestFromInfo(t *testing.T) {
	for info, want := range map[string][]Kind{
		"role:master|loading:0|rdb_last_bgsave_status:ok|paused_actions:none":                     nil,
		"role:slave|master_link_status:down":                                                      {LinkDown},
		"role:slave|master_link_status:down|master_sync_in_progress:1":                            {Syncing},
		"rdb_last_bgsave_status:err|aof_last_write_status:err|aof_last_bgrewrite_status:err":      {RDBSaveFailed, AOFWriteFailed},
		"used_memory:9|maxmemory:5|maxmemory_policy:volatile-lru|db0:keys=3,expires=0":            {OutOfMemory},
		"used_memory:9|maxmemory:5|maxmemory_policy:volatile-lru|db3:keys=3,expires=1":            nil,
		"used_memory:900|mem_not_counted_for_evict:600|maxmemory:500|maxmemory_policy:noeviction": nil,
		"master_repl_offset:9|slave0:ip=::1,port=1,state=online,offset=9,lag=30":                  {Lagging},
		"master_repl_offset:999999999|slave0:ip=a,port=1,state=wait_bgsave,offset=0,lag=0":        nil,
	} {
		require.Equal(t, want, kinds(FromInfo(strings.ReplaceAll(info, "|", "\r\n"))), info)
	}
}

func TestAllKindsOfReplicasCountAsClients(t *testing.T) {
	info := "connected_clients:1\r\nconnected_slaves:2\r\nconnected_standbys:4\r\nconnected_stream_readers:8\r\n"
	require.EqualValues(t, 15, FromInfo(info).Clients)
}

func FuzzInfo(f *testing.F) {
	f.Add("# Health\r\nhealth_status:problem\r\nproblem_x:y\r\ncommand_x:z\r\nsetting_a:b\r\nslave0:state=online,lag=99\r\n")
	f.Fuzz(func(t *testing.T, info string) {
		if found, settings, ok := Parse(info); !ok {
			require.Empty(t, found)
			require.Empty(t, settings)
		}
		list := kinds(FromInfo(info))
		require.Len(t, slices.Compact(slices.Sorted(slices.Values(list))), len(list), "a kind occurs once")
	})
}

func read(t *testing.T, path string) string {
	text, err := os.ReadFile("../../../" + path)
	require.NoError(t, err)
	return string(text)
}

// Each state is reported by one rule: the two general rules leave out exactly the published states that have their own.
func TestAlertRulesCoverTheCatalog(t *testing.T) {
	rules := read(t, "packaging/prometheus-alerts.yml")
	want := map[string][]string{}
	for _, s := range Catalog {
		if s.Alert != "" {
			require.Contains(t, rules, "- alert: "+s.Alert+"\n")
		}
		level := Finding{Warning: s.Warning}.level()
		_, published := examples[s.Kind]
		if s.Alert == ProblemAlert || s.Alert == WarningAlert {
			require.True(t, published, s.Kind)
			require.Equal(t, s.Warning, s.Alert == WarningAlert, s.Kind)
		} else if published {
			want[level] = append(want[level], string(s.Kind))
		}
	}
	general := regexp.MustCompile(`level="(\w+)", kind!~"(.*?)"`).FindAllStringSubmatch(rules, -1)
	require.Len(t, general, 2)
	for _, rule := range general {
		require.ElementsMatch(t, want[rule[1]], strings.Split(rule[2], "|"))
	}
	for _, named := range regexp.MustCompile(`kind="(.*?)"`).FindAllStringSubmatch(rules, -1) {
		require.Contains(t, examples, Kind(named[1]))
	}
}

func TestDiskErrorOfAPrimaryNamesTheFailover(t *testing.T) {
	f := Facts{AOFError: "No space left on device", Voters: 3}
	require.NotContains(t, f.Findings()[0].Text, "failover", "it has no replica")
	f.Followers = []Follower{{}}
	require.Contains(t, f.Findings()[0].Text, "clusternode cluster failover")
}
