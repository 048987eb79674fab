// Package fix is the engine of `clusternode cluster fix`. It repairs slots that are uncovered, open or claimed by
// several primaries, and moves keys to the owner of their slot.
//
// [NewPlan] gets the repairs from topology.View.Repairs, which decides who should own each slot. [Plan.Apply] first
// gives every slot one owner (owner.go), because nodes migrate no keys while the cluster is down. It then moves the
// keys with package reshard, and closes the slots.
//
// A key that exists on two nodes with different values stays on both and is reported, unless the options say to replace
// it (duplicates.go). After an interrupt or an error, another run plans again from the state of the nodes.
//
// Start reading at fix.go.
package fix
