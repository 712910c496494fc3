// What a support bundle takes from the machine and from the API. What cannot be had is noted, and the rest goes on.
#pragma once

#include "lib/http/client.h"
#include "ops/support/bundle.h"

namespace skerry::support {

void gather_machine(Bundle& bundle);

// Of a server, or of a node's socket. An Error if it does not answer. True: all Secrets were read.
Result<bool> gather_api(Bundle& bundle, http::Client& client, const std::string& base_url);

// Both are bounded, and have whole lines only: half a secret would not be known again.
Result<std::string> end_of_file(const std::string& path, size_t bytes);
Result<std::string> output_of(const std::vector<std::string>& argv);

}  // namespace skerry::support
