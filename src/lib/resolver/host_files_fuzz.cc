#include "lib/resolver/host_files.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace skerry::resolver;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  const ResolvConf conf = ResolvConf::parse(text);
  for (const Address& server : conf.servers)
    if (Address::parse(server.str()) != server) __builtin_trap();
  if (conf.candidates("host").size() != conf.searches.size() + 1) __builtin_trap();
  (void)find_in_hosts(text, "host");
  return 0;
}
