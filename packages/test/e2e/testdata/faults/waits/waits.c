// Prints the time after each round of timed waits and sleeps, which takes 300 ms. The others in this directory do the same.
#include <pthread.h>
#include <semaphore.h>
#include <stdio.h>
#include <sys/timerfd.h>
#include <time.h>
#include <unistd.h>

static struct timespec soon(void) {
  struct timespec at;
  clock_gettime(CLOCK_REALTIME, &at);
  at.tv_nsec += 75000000;
  at.tv_sec += at.tv_nsec / 1000000000;
  at.tv_nsec %= 1000000000;
  return at;
}

int main(void) {
  pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
  pthread_cond_t condition = PTHREAD_COND_INITIALIZER;
  sem_t semaphore;
  sem_init(&semaphore, 0, 0);
  int timer = timerfd_create(CLOCK_REALTIME, 0);
  pthread_mutex_lock(&lock);
  for (long expirations;;) {
    struct timespec at = soon();
    pthread_cond_timedwait(&condition, &lock, &at);
    at = soon();
    sem_timedwait(&semaphore, &at);
    at = soon();
    clock_nanosleep(CLOCK_REALTIME, TIMER_ABSTIME, &at, NULL);
    timerfd_settime(timer, TFD_TIMER_ABSTIME, &(struct itimerspec){.it_value = soon()}, NULL);
    if (read(timer, &expirations, sizeof expirations) < 0) return 1;
    printf("%ld\n", soon().tv_sec);
    fflush(stdout);
  }
}
