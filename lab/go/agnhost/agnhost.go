// Agnhost with only the subcommands that the collection, its examples and its tests use. The others import client-go
// and parts of the API server, which take minutes to compile. It is built in the module of the default Kubernetes version.
package main

import (
	"os"

	"github.com/spf13/cobra"
	"k8s.io/kubernetes/test/images/agnhost/connect"
	logsgenerator "k8s.io/kubernetes/test/images/agnhost/logs-generator"
	"k8s.io/kubernetes/test/images/agnhost/mounttest"
	"k8s.io/kubernetes/test/images/agnhost/netexec"
	"k8s.io/kubernetes/test/images/agnhost/pause"
	"k8s.io/kubernetes/test/images/agnhost/porter"
	servehostname "k8s.io/kubernetes/test/images/agnhost/serve-hostname"
	testwebserver "k8s.io/kubernetes/test/images/agnhost/test-webserver"
)

func main() {
	root := cobra.Command{Use: "agnhost", Short: "The lab's agnhost, which has only some of upstream's subcommands"}
	root.AddCommand(
		connect.CmdConnect,
		logsgenerator.CmdLogsGenerator,
		mounttest.CmdMounttest,
		netexec.CmdNetexec,
		pause.CmdPause,
		porter.CmdPorter,
		servehostname.CmdServeHostname,
		testwebserver.CmdTestWebserver,
	)
	if root.Execute() != nil {
		os.Exit(1)
	}
}
