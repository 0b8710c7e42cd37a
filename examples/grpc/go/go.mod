module lenj.dev/examples/rollout

go 1.27.0

require (
	google.golang.org/grpc v1.86.0
	lenj.dev/api v0.0.0
)
