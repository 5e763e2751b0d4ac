package e2e

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"regexp"
	"syscall"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/protobuf/types/known/emptypb"
)

// autoscaler stands in for cluster-autoscaler. It brings the group web to the size of --size, and removes the
// lowest numbers first. Then it stops bastide, as a user would. If a call fails, it ends with exit code 1.
func autoscaler() int {
	flags := flag.NewFlagSet("cluster-autoscaler", flag.ExitOnError)
	config, size := flags.String("cloud-config", "", ""), flags.Int("size", 0, "")
	for _, name := range []string{"cloud-provider", "address", "kubeconfig", "v"} {
		flags.String(name, "", "")
	}
	_ = flags.Parse(os.Args[1:])
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	if err := resize(ctx, *config, *size); err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	_ = syscall.Kill(os.Getppid(), syscall.SIGTERM)
	<-ctx.Done()
	return 0
}

func resize(ctx context.Context, config string, size int) error {
	text, err := os.ReadFile(config)
	if err != nil {
		return err
	}
	conn, err := grpc.NewClient(string(regexp.MustCompile(`unix:[^"]+`).Find(text)), grpc.WithTransportCredentials(insecure.NewCredentials()))
	if err != nil {
		return err
	}
	defer func() { _ = conn.Close() }()
	call := func(method, request string) (string, error) {
		var in, out emptypb.Empty
		in.ProtoReflect().SetUnknown([]byte(request))
		err := conn.Invoke(ctx, "/clusterautoscaler.cloudprovider.v1.externalgrpc.CloudProvider/"+method, &in, &out)
		return string(out.ProtoReflect().GetUnknown()), err
	}
	field := func(number int, short string) string { return fmt.Sprintf("%c%c%s", number<<3|2, len(short), short) }
	for range 10 {
		list, err := call("NodeGroupNodes", field(1, "web"))
		switch ids := regexp.MustCompile(`scaleway://[a-z0-9/-]+`).FindAllString(list, -1); {
		case err != nil, len(ids) == size:
			return err
		case len(ids) < size:
			_, err = call("NodeGroupIncreaseSize", fmt.Sprintf("\x08%c", size-len(ids))+field(2, "web"))
		default:
			_, err = call("NodeGroupDeleteNodes", field(1, field(1, ids[0]))+field(2, "web"))
		}
		if err != nil {
			return err
		}
	}
	return fmt.Errorf("the group does not reach the size %d", size)
}
