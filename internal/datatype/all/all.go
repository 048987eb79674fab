package all

import (
	"clusternode/internal/command/core"
	"clusternode/internal/datatype"
	"clusternode/internal/datatype/array"
	"clusternode/internal/datatype/bloom"
	"clusternode/internal/datatype/cms"
	"clusternode/internal/datatype/cuckoo"
	"clusternode/internal/datatype/json"
	"clusternode/internal/datatype/suggest"
	"clusternode/internal/datatype/tdigest"
	"clusternode/internal/datatype/timeseries"
	"clusternode/internal/datatype/topk"
	"clusternode/internal/datatype/vectorset"
)

// Entry is a data type with its commands.
type Entry struct {
	Type   *datatype.Type
	Family *core.Family
}

// shipped has one line for each package of a type.
var shipped = []Entry{
	{array.Type, array.Family},
	{bloom.Type, bloom.Family},
	{json.Type, json.Family},
	{vectorset.Type, vectorset.Family},
	{cuckoo.Type, cuckoo.Family},
	{cms.Type, cms.Family},
	{topk.Type, topk.Family},
	{tdigest.Type, tdigest.Family},
	{suggest.Type, suggest.Family},
	{timeseries.Type, timeseries.Family},
}

func init() { Register(shipped...) }

// Register adds types and their commands. It may be called only while the program is initialized.
func Register(entries ...Entry) {
	for _, e := range entries {
		datatype.Register(e.Type)
		core.RegisterFamily(e.Family)
	}
}
