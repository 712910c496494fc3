#include "lib/crypto/password_hash.h"

#include <doctest/doctest.h>

#include "lib/base/strings.h"
#include "lib/base/testing/shell.h"
#include "lib/base/testing/temp_dir.h"
#include "lib/os/files.h"

namespace skerry::crypt {

TEST_CASE("password hashes: what htpasswd and openssl write matches only the right password") {
  for (const std::string command :
       {"htpasswd -nbB u", "htpasswd -nbm u", "htpasswd -nbs u", "htpasswd -nb2 u", "htpasswd -nb5 -r 1234 u",
        "openssl passwd -1", "openssl passwd -1 -salt a-b_+=", "openssl passwd -1 -salt 'a!b *;'",
        "openssl passwd -6 -salt a-b_+=", "openssl passwd -5 -salt 'a!b'",
        "openssl passwd -6 -salt 'rounds=1200$a b*'"}) {
    for (const std::string& password : {std::string("x"), std::string("gr\xc3\xbcn\xff"), std::string(80, 'p')}) {
      const std::string line = test_support::shell_output(command + " " + password);
      const std::string hash(trim(split(line, ':').back()));
      CAPTURE(hash);
      CHECK(password_matches(password, hash));
      CHECK(!password_matches("y" + password, hash));
      CHECK(!password_matches(password + '\0' + "more", hash));
      CHECK(!password_matches(password, hash.substr(0, hash.size() - 4)));
    }
  }
}

TEST_CASE("password hashes: htpasswd verifies our bcrypt") {
  const test_support::TempDir dir;
  REQUIRE(os::write_file_atomic(dir / "f", "u:" + bcrypt("secret", "0123456789abcdef", 4).value() + "\n"));
  CHECK_NOTHROW(test_support::shell_output("htpasswd -vb f u secret 2>&1", dir.path()));
  CHECK_THROWS(test_support::shell_output("htpasswd -vb f u other 2>&1", dir.path()));
  CHECK(!bcrypt(std::string("a\0b", 3), "0123456789abcdef", 4));
}

TEST_CASE("password hashes: the unused bits of a bcrypt salt are ignored") {
  std::string hash = bcrypt("secret", std::string(16, '\0'), 4).value();
  hash[28] = 'A';  // the salt's last character
  CHECK(password_matches("secret", hash));
}

TEST_CASE("password hashes: other schemes and excessive costs are unsupported") {
  CHECK(is_supported_password_hash("$2y$14$" + std::string(53, 'a')));
  CHECK(!is_supported_password_hash("$2y$15$" + std::string(53, 'a')));
  CHECK(is_supported_password_hash("$6$rounds=500000$s$x"));
  for (const std::string hash :
       {"$6$rounds=500001$s$x", "$6$rounds=999999999$x", "$y$j9T$salt$x", "abJnggxhB/yWI", "*0", ""})
    CHECK_MESSAGE(!is_supported_password_hash(hash), hash);
}

}  // namespace skerry::crypt
