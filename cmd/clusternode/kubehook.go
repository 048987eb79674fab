package main

import (
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"clusternode/internal/admin/cmdhelp"
	"clusternode/internal/admin/kubehook"
	"clusternode/internal/encoding/safetext"
)

func kubeHookCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "kube-hook check FILE DIRECTIVE... | new FILE | rollout NAME",
		Short: "run a Job of the Helm chart",
		Long: `The Helm chart runs this in its Jobs. See docs/start/kubernetes.md.

check fails if a directive is invalid, or if the directives would remove, pin or
unpin a database of the installed configuration FILE, which may be missing.

new fails if the installed configuration FILE exists. It precedes a restore.

rollout replaces the outdated pods of the StatefulSet NAME, each while all
others are ready. It then records in the ConfigMap NAME that the cluster has
formed. It uses the service account of its own pod.`,
		ValidArgsFunction: cobra.NoFileCompletions,
	}
}

// runKubeHook is the subcommand kube-hook; it returns the exit status.
func runKubeHook(args []string, stdout, stderr io.Writer) int {
	var err error
	switch {
	case len(args) > 2 && args[0] == "check":
		err = kubehook.Check(args[1], args[2:])
	case len(args) == 2 && args[0] == "new":
		err = kubehook.RequireNew(args[1])
	case len(args) == 2 && args[0] == "rollout":
		var api *kubehook.API
		if api, err = kubehook.InPod(); err == nil {
			err = kubehook.Rollout(api, args[1], func(text string) { fmt.Fprintln(stdout, safetext.Line(text)) })
		}
	default:
		fmt.Fprint(stderr, cmdhelp.Text(kubeHookCommand()))
		return 2
	}
	if err != nil {
		fmt.Fprintln(stderr, "clusternode kube-hook:", safetext.Line(err.Error()))
		return 1
	}
	return 0
}
