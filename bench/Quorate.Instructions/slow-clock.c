// A preloaded library that almost stops a node's monotonic clock, so that no timer fires and no time slice ends while
// callgrind counts. The file named by SLOW_CLOCK_FILE holds the time at which the clock slows down, in nanoseconds.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <time.h>

// The clock must not stop altogether, because the runtime calibrates its spin waits in a loop that watches the clock.
enum { SLOWDOWN = 10000, SECOND = 1000000000 };

static const volatile int64_t *slow_from;
static int (*real_gettime)(clockid_t, struct timespec *);
static int (*real_timedwait)(pthread_cond_t *, pthread_mutex_t *, const struct timespec *);

__attribute__((constructor)) static void initialize(void) {
    real_gettime = dlsym(RTLD_NEXT, "clock_gettime");
    real_timedwait = dlsym(RTLD_NEXT, "pthread_cond_timedwait");
    slow_from = mmap(NULL, sizeof *slow_from, PROT_READ, MAP_SHARED, open(getenv("SLOW_CLOCK_FILE"), O_RDONLY), 0);
    if (slow_from == MAP_FAILED) {
        abort();
    }
}

static int64_t nanoseconds(const struct timespec *time) {
    return time->tv_sec * SECOND + time->tv_nsec;
}

int clock_gettime(clockid_t clock, struct timespec *time) {
    int result = real_gettime(clock, time);
    if ((clock == CLOCK_MONOTONIC || clock == CLOCK_MONOTONIC_COARSE) && nanoseconds(time) > *slow_from) {
        int64_t slow = *slow_from + (nanoseconds(time) - *slow_from) / SLOWDOWN;
        *time = (struct timespec){slow / SECOND, slow % SECOND};
    }

    return result;
}

// The kernel would find that a deadline from the slow clock has already passed. Such a wait takes a real second
// instead, which is long enough to keep the timer threads out of the count.
int pthread_cond_timedwait(pthread_cond_t *condition, pthread_mutex_t *mutex, const struct timespec *deadline) {
    struct timespec real;
    real_gettime(CLOCK_MONOTONIC, &real);
    real.tv_sec++;
    int is_slow = nanoseconds(deadline) > *slow_from && nanoseconds(deadline) < nanoseconds(&real);
    return real_timedwait(condition, mutex, is_slow ? &real : deadline);
}
