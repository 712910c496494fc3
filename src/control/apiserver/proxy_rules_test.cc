#include "control/apiserver/proxy_rules.h"

#include <doctest/doctest.h>

#include "control/apiserver/aggregation.h"

using namespace skerry;
using namespace skerry::apiserver;

TEST_CASE("proxy rules: only to addresses that pods of that node can have") {
  const Json node = {{"spec", {{"podCIDR", "10.42.3.0/24"}}},
                     {"status",
                      {{"addresses", Json::array({Json{{"type", "InternalIP"}, {"address", "192.168.1.7"}},
                                                  Json{{"type", "Hostname"}, {"address", "192.168.1.8"}},
                                                  Json{{"type", "ExternalIP"}, {"address", "127.0.0.1"}}})}}}};
  const Json pod = {{"spec", Json::object()}}, host = {{"spec", {{"hostNetwork", true}}}};
  CHECK(check_pod_address(pod, node, "10.42.3.9"));
  CHECK(check_pod_address(host, node, "192.168.1.7"));
  for (const char* bad : {"127.0.0.1", "169.254.169.254", "10.42.4.9", "192.168.1.7", "0.0.0.0", "224.0.0.1",
                          "255.255.255.255", "::1", "localhost", ""})
    CHECK_MESSAGE(!check_pod_address(pod, node, bad), bad);
  CHECK(!check_pod_address(host, node, "127.0.0.1"));
  CHECK(!check_pod_address(host, node, "192.168.1.8"));  // a name may be anybody's
  CHECK(!check_pod_address(host, node, "10.42.3.9"));
  CHECK(!check_pod_address(pod, Json(), "10.42.3.9"));
  for (const char* wide : {"0.0.0.0/0", "10.42.3.0", "10.42.3.0/x", "x/8"})
    CHECK_MESSAGE(!check_pod_address(pod, {{"spec", {{"podCIDR", wide}}}}, "10.42.3.9"), wide);
  CHECK(!check_pod_address(pod, {{"spec", {{"podCIDR", "127.0.0.0/8"}}}}, "127.0.0.1"));
}

TEST_CASE("proxy rules: what shows who the caller is stays here") {
  http::Request request;
  request.headers = {
      {"Authorization", "Bearer x"},     {"Impersonate-Extra-Scopes", "x"},
      {"x-remote-extra-a", "x"},         {"X_Remote_User", "x"},
      {"Accept", "text/html"},           {"Sec-WebSocket-Protocol", "base64url.bearer.authorization.k8s.io.eA, chat"},
      {"Sec-WebSocket-Protocol", "more"}};
  http::ProxyOptions options;
  leave_out_credentials(request, options);
  auto removed = [&](const char* name) {
    return std::find(options.remove_headers.begin(), options.remove_headers.end(), name) !=
           options.remove_headers.end();
  };
  for (const char* name : {"Authorization", "Impersonate-Extra-Scopes", "x-remote-extra-a", "X_Remote_User"})
    CHECK_MESSAGE(removed(name), name);
  CHECK(!removed("Accept"));
  CHECK(options.set_headers.get("Sec-WebSocket-Protocol") == "chat, more");
  request.headers = {{"Sec-WebSocket-Protocol", "base64url.bearer.authorization.k8s.io.eA"}};
  http::ProxyOptions alone;
  leave_out_credentials(request, alone);
  CHECK(!alone.set_headers.has("Sec-WebSocket-Protocol"));
  CHECK(std::find(alone.remove_headers.begin(), alone.remove_headers.end(), "Sec-WebSocket-Protocol") !=
        alone.remove_headers.end());
}

TEST_CASE("proxy rules: a group that would arrive as another one is not told to a server behind this one") {
  api::UserInfo user;
  user.name = "Eve Smith";
  CHECK(remote_user_headers(user));
  for (const char* group : {"system:masters ", " system:masters", "system:masters\t", "a\r\nX-Remote-Group: b"}) {
    user.groups = {group};
    CHECK(!remote_user_headers(user));
  }
}
