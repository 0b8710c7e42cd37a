module lenj.dev/examples/rollout

go 1.24.0

require (
	google.golang.org/grpc v1.76.0
	lenj.dev/api v0.0.0
)
