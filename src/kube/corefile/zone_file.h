// The records of a zone file (RFC 1035, section 5), which the plugins `file` and `template` use.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace skerry::corefile {

struct ZoneRecord {
  std::string name;  // absolute, as plain_name() gives it
  std::string type;  // in lower case. For a line that is not understood, its first field
  std::string data;  // the first field of the data; absolute for a CNAME
};

std::vector<ZoneRecord> parse_zone_file(std::string_view text, std::string origin);

}  // namespace skerry::corefile
