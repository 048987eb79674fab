package errtext

// DamagedDataRemedy follows the error about an RDB file or an AOF that a node cannot load.
const DamagedDataRemedy = "If the file is damaged and another node is the master of this data, move the AOF directory and the RDB file away " +
	"and restart, so that this node resynchronizes. Without such a node, restore a backup."
