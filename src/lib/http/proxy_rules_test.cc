#include "lib/http/proxy_rules.h"

#include <doctest/doctest.h>

#include <map>

namespace skerry::http {

TEST_CASE("proxy rules: a proxy's URL is brought into one form, and an error never quotes it") {
  const std::pair<const char*, const char*> kCases[] = {
      {"proxy:3128", "http://proxy:3128"},
      {" HTTP://proxy/ ", "http://proxy:80"},
      {"socks5://[fd00::1]", "socks5://[fd00::1]:1080"},
      {"user:p@ss#/w:rd@proxy:1", "http://user:p%40ss%23%2Fw%3Ard@proxy:1"},
      {"http://corp%5Cuser:100%@proxy:1", "http://corp%5Cuser:100%25@proxy:1"},
      {"ftp://user:secret@proxy", ""},
      {"http://user:secret@proxy:99999", ""},
      {"http://user:secret@", ""},
      {"http://user:secret", ""},
  };
  for (const auto& one : kCases) {
    CAPTURE(one.first);
    const auto proxy = normalize_proxy(one.first);
    CHECK(proxy.value_or("") == one.second);
    if (!proxy) CHECK(proxy.error().message.find("secret") == std::string::npos);
  }
  CHECK(without_credentials("http://user:p@ss@proxy:1") == "http://proxy:1");
  CHECK(without_credentials("user:secret@proxy") == "proxy");
}

TEST_CASE("proxy rules: prefixed variables replace the plain ones one by one") {
  std::map<std::string, std::string> variables{
      {"HTTP_PROXY", "upper"}, {"http_proxy", "lower"}, {"no_proxy", ".lan"}, {"CONTAINERD_https_proxy", "pulls"}};
  const auto variable = [&](const std::string& name) { return variables[name]; };
  const ProxyRules all = ProxyRules::from_variables(variable);
  const ProxyRules pulls = ProxyRules::from_variables(variable, "CONTAINERD_").or_else(all);
  CHECK(all.proxy_for(*Url::parse("https://a.example")).empty());
  CHECK(pulls.proxy_for(*Url::parse("https://a.example")) == "pulls");
  CHECK(pulls.proxy_for(*Url::parse("http://a.example")) == "upper");
  CHECK(pulls.proxy_for(*Url::parse("https://registry.lan")).empty());
}

}  // namespace skerry::http
