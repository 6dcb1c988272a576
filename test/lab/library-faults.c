/*
 * Preloaded into an exporter, this sits between Corosync's libraries and libqb. Each file in the
 * directory $LIBRARY_FAULTS turns on one fault: see library-faults.ts.
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/uio.h>
#include <unistd.h>

/* Applies the fault of the library function that contains this address. Returns an errno, or 0. */
static int inject(void *address) {
  Dl_info caller;
  if (!dladdr(address, &caller)) return 0;
  /* cmap_get sends its request from a static function, which has no symbol. */
  const char *call = caller.dli_sname ?: strstr(caller.dli_fname, "libcmap") ? "cmap_get" : NULL;
  if (!call) return 0;
  char path[PATH_MAX];
  snprintf(path, sizeof path, "%s/%s", getenv("LIBRARY_FAULTS"), call);
  FILE *file = fopen(path, "r");
  if (!file) return 0;
  int pid = 0;
  int has_pid = fscanf(file, "%d", &pid) == 1 && pid > 0;
  fclose(file);
  if (!has_pid) return EBADMSG;
  kill(pid, SIGSTOP);
  usleep(50000);
  unlink(path);
  return 0;
}

#define CALL_LIBQB(name, ...) \
  int error = inject(__builtin_return_address(0)); \
  return error ? -error : ((typeof(&name))dlsym(dlopen("libqb.so.100", RTLD_NOW), #name))(__VA_ARGS__)

ssize_t qb_ipcc_event_recv(void *connection, void *event, size_t size, int timeout_ms) {
  CALL_LIBQB(qb_ipcc_event_recv, connection, event, size, timeout_ms);
}

ssize_t qb_ipcc_send(void *connection, const void *request, size_t size) {
  CALL_LIBQB(qb_ipcc_send, connection, request, size);
}

ssize_t qb_ipcc_sendv_recv(void *connection, const struct iovec *request, unsigned parts, void *response,
                           size_t size, int timeout_ms) {
  CALL_LIBQB(qb_ipcc_sendv_recv, connection, request, parts, response, size, timeout_ms);
}
