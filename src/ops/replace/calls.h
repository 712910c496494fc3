// Calls: asking a neighbour, at its node's endpoint.
//
// TLS proves nothing here, as an heir has no certificate and knows no authority. Questions and answers are statements
// (deed.h), and what is secret in them is sealed.
//
//   GET  /estate?nonce=N   anybody: {op: who, nonce, deeds: the newest it knows of each neighbour, keeps: names}
//   POST /estate           {op, to: the keeper's name, ...}, answered by {op: answer, asked: its nonce, ...}
//     hello    address, port, serial, kept: which generation of the other's estate is here; answered likewise
//     list     the ids of the chunks that are here
//     put      id; the sealed chunk
//     forget   the ids of chunks that were put for nothing
//     commit   head: a statement {op: head, serial, time, address, port, manifest: ids}; the ids of all chunks
//              receipts: the ids of those that the caller has (receipts.h)
//     head, get (id)   for a visitor too
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "lib/http/client.h"
#include "ops/replace/holding.h"

namespace skerry::estate {

struct Neighbour {
  std::string name, url;  // "https://10.0.0.7:10250"
};
std::string url_of(const std::string& addresses, int64_t port);  // the first of them; empty if that is none

// Thread-safe.
class Caller {
 public:
  Caller();
  // The answer is to this very question. Whose deed it bears, the caller has to look.
  Result<Statement> call(const Holder& self, const Neighbour& to, const char* op, Json says = {},
                         std::string_view payload = "", milliseconds patience = std::chrono::seconds(30));
  // Unauthorized unless the member `to` of the holding's group has answered.
  Result<Statement> call_member(const Holding& self, const Neighbour& to, const char* op, Json says = {},
                                std::string_view payload = "", milliseconds timeout = std::chrono::seconds(30));
  // What those say who answer, at once; the URL of each is put into `says.url`.
  std::vector<Statement> who(const std::vector<std::string>& urls);
  void stop() { client_.stop(); }

 private:
  Result<Statement> send(http::ClientRequest request);
  http::Client client_;
};

// The endpoints of the nodes of this LAN, by their own word.
std::vector<Neighbour> nodes_nearby();

}  // namespace skerry::estate
