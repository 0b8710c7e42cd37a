module lenj.dev/examples/scheduler

go 1.27.0

require lenj.dev/api v0.0.0

replace lenj.dev/api => ./lenj-api-go
