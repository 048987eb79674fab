package topology

// NodeReport is a node in tables and in JSON.
type NodeReport struct {
	ID        string `json:"id"`
	Address   string `json:"address"`
	Name      string `json:"name,omitempty"`
	Role      string `json:"role"`
	Primary   string `json:"primary,omitempty"`
	Slots     string `json:"slots,omitempty"`
	SlotCount int    `json:"slot_count"`
	Keys      int    `json:"keys"`
	Replicas  int    `json:"replicas"`
	Answers   bool   `json:"answers"`
	Votes     bool   `json:"votes,omitempty"`
	Zone      string `json:"availability_zone,omitempty"`
	Region    string `json:"region,omitempty"`
	Standby   bool   `json:"standby,omitempty"`
	Build
}

// Reports describes each node.
func (v *View) Reports() []NodeReport {
	var out []NodeReport
	voters := v.Voters()
	for _, n := range v.Nodes {
		r := NodeReport{
			ID: n.ID, Address: n.Addr, Name: v.HumanName(n), Role: "primary", Slots: n.Slots.String(), SlotCount: n.Slots.Len(), Keys: n.Keys,
			Replicas: len(v.ReplicasOf(n.ID)), Answers: n.Conn != nil, Zone: v.Zones[n], Build: v.Builds[n], Votes: voters.Votes(n.ID),
			Region: n.Region, Standby: n.Standby,
		}
		if n.Replica() {
			r.Role, r.Primary = "replica", n.Primary
		} else if n.Witness {
			r.Role = "witness"
		}
		out = append(out, r)
	}
	return out
}
