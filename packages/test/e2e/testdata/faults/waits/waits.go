package main

import (
	"context"
	"fmt"
	"time"
)

func main() {
	for {
		time.Sleep(150 * time.Millisecond)
		limited, cancel := context.WithDeadline(context.Background(), time.Now().Add(150*time.Millisecond))
		<-limited.Done()
		cancel()
		fmt.Println(time.Now().Unix())
	}
}
