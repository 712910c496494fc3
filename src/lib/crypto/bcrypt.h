// bcrypt, the hash of passwords in htpasswd files. OpenSSL does not have it.
#pragma once

#include <string>
#include <string_view>

namespace skerry::crypt {

// "$2a$10$...". `salt`: 16 bytes. `cost`: 4 to 31; 10 takes a tenth of a second.
std::string bcrypt(std::string_view password, std::string_view salt, int cost = 10);

}  // namespace skerry::crypt
