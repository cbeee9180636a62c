package fsm

const (
	goldenRootSecret = "VQ4XK7ZD2M5RJ3WN6TBAYHCEGL"
	goldenRootSalt   = "H3TQ6WZB5NKD2XRM7JYAFCELVG"
)

func init() {
	goldenProposals["create_root_secret"] = Proposal{ID: "9f1c1501", Seen: 1501, Command: &CreateRootSecret{Secret: goldenRootSecret}}
	goldenProposals["rotate_root_secret"] = Proposal{ID: "9f1c1502", Seen: 1501, Command: &RotateRootSecret{Secret: goldenRootSecret}}
	goldenProposals["rotate_service_root"] = Proposal{ID: "9f1c1701", Seen: 1701, Command: &RotateServiceRoot{Service: orders, Salt: goldenRootSalt}}
}
