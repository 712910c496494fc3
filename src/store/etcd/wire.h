// The JSON of etcd's gateway: requests are put together as text, answers are read with suspicion. Pure.
//
// Keys and values are base64, numbers are strings, and what is false or zero is left out.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/result.h"
#include "lib/json/json.h"

namespace skerry::etcd {

// No revision, offset or count is believed beyond this, so sums of them do not overflow. A snapshot has room for it.
inline constexpr int64_t kMaxNumber = int64_t{1} << 53;

// Members of an object, without its braces. An empty `end`: the key alone.
std::string span(std::string_view key, std::string_view end = "");
std::string field(const char* name, int64_t number);  // with a comma before it

std::string object_of(const std::string& fields);

// Conditions and operations, each with a comma before it. A key that is not there has revision 0.
std::string written_at(const std::string& span, int64_t revision);  // of all keys in it
std::string written_after(const std::string& span, int64_t revision);
std::string put(std::string_view key, std::string_view value, int64_t lease = 0);
std::string erase(const std::string& span);
std::string range(const std::string& span);
std::string txn(std::string_view conditions, std::string_view then, std::string_view otherwise = "");

// 0 where it is missing or not within 0 and kMaxNumber.
int64_t number(const Json& object, std::string_view name);
inline int64_t revision_in(const Json& answer) { return number(json::find(answer, "header"), "revision"); }

struct Entry {
  std::string key, value;
  int64_t written = 0;  // etcd's revision; 0: there is none
  int64_t version = 0;  // how often it was written
};
Entry entry_of(const Json& kv);
// What the operation of that number in a transaction has read, and the first entry in it.
const Json& range_in(const Json& answer, size_t operation);
Entry entry_in(const Json& answer, size_t operation);

// What an answer other than 200, or an error in a stream, means. Timeout: the request may have been carried out, and
// another member may do better. Unauthorized: it takes a new token. Expired: compacted.
Error error_of(int status, const Json& body);

// A value as it lies in etcd. One that was moved there or encrypted anew has a revision other than that of etcd's
// write, and says so before its bytes.
struct Stamped {
  int64_t revision = 0;  // 0: that of the write
  std::string_view bytes;
};
std::string stamp(const Stamped& value);
Stamped unstamp(std::string_view written);

// Cuts a stream into its messages.
class Messages {
 public:
  // Ends with the first error: of the stream, or one that `take` answers.
  Status feed(std::string_view chunk, const std::function<Status(const Json& result)>& take);

 private:
  std::string line_;
};

}  // namespace skerry::etcd
