// Any file as an AuthenticationConfiguration and as an AuthorizationConfiguration.
#include <sys/mman.h>
#include <unistd.h>
#include <cstdint>
#include <cstdlib>

#include "app/config/access_webhooks.h"
#include "app/config/authentication_settings.h"

using namespace skerry;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  static const int file = memfd_create("config", MFD_CLOEXEC);
  if (ftruncate(file, 0) != 0 || pwrite(file, data, size, 0) != static_cast<ssize_t>(size)) abort();
  app::Options options(app::server_options());
  if (!options.load({"--config=/dev/null", "--authentication-config=/proc/self/fd/" + std::to_string(file)}, {}))
    abort();
  (void)app::authentication_settings(options);
  app::Options other(app::server_options());
  if (!other.load({"--config=/dev/null", "--authorization-config=/proc/self/fd/" + std::to_string(file)}, {})) abort();
  (void)app::authorizers_of(other, SystemClock());
  return 0;
}
