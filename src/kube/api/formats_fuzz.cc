// Any text in every format that a schema may name: yes or no, and nothing worse.
#include <cstdint>

#include "kube/api/formats.h"

using namespace skerry;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  for (const char* format :
       {"bsonobjectid", "byte",          "cidr",           "creditcard", "date",     "date-time", "duration",
        "email",        "hexcolor",      "hostname",       "ipv4",       "ipv6",     "isbn",      "isbn10",
        "isbn13",       "k8s-long-name", "k8s-short-name", "mac",        "rgbcolor", "ssn",       "uri",
        "uuid",         "uuid3",         "uuid4",          "uuid5"})
    (void)api::has_format(format, std::string(text));
  return 0;
}
