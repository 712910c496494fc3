// creates skerry|etcd KUBECONFIG PREFIX CONNECTIONS SECONDS COUNT HOST...
//
// The same load for both (test/bench/members.py): each connection, kept open, with TLS and the kubeconfig's client
// certificate, creates one new ConfigMap of 1 KiB after the other, until time or count is reached. etcd gets the JSON
// as Kubernetes would store it there: by gRPC, in a transaction on the condition that the key does not exist. Prints
// how many were made, in how many seconds, and p50 and p99 in seconds. Any refusal ends it.
#include <nghttp2/nghttp2.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdio>
#include <cstring>
#include <functional>
#include <latch>
#include <memory>
#include <stdexcept>
#include <string>
#include <thread>
#include <vector>

#include "bench/http.h"

using namespace skerry::bench;

namespace {

std::string config_map(const std::string& name) {
  return R"({"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":")" + name + R"("},"data":{"payload":")" +
         std::string(1024, 'x') + "\"}}";
}

// Of protobuf, with a length.
std::string field(int number, const std::string& bytes) {
  std::string out(1, static_cast<char>(number << 3 | 2));
  size_t size = bytes.size();
  for (; size >= 128; size >>= 7) out += static_cast<char>(size | 128);
  return out + static_cast<char>(size) + bytes;
}

class Etcd {
 public:
  explicit Etcd(const Target& target) : socket_(target, true) {
    nghttp2_session_callbacks* c = nullptr;
    nghttp2_session_callbacks_new(&c);
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(
        c, [](nghttp2_session*, uint8_t, int32_t, const uint8_t* bytes, size_t size, void* self) {
          static_cast<Etcd*>(self)->answer_.append(reinterpret_cast<const char*>(bytes), size);
          return 0;
        });
    nghttp2_session_callbacks_set_on_stream_close_callback(c, [](nghttp2_session*, int32_t, uint32_t, void* self) {
      static_cast<Etcd*>(self)->ended_ = true;
      return 0;
    });
    nghttp2_session_client_new(&session_, c, this);
    nghttp2_session_callbacks_del(c);
    nghttp2_submit_settings(session_, NGHTTP2_FLAG_NONE, nullptr, 0);
  }
  ~Etcd() { nghttp2_session_del(session_); }

  bool create(const std::string& name) {
    const std::string key = "/registry/configmaps/default/" + name;
    const std::string never_changed = "\x10\x02" + field(3, key) + std::string("\x30\x00", 2);  // mod_revision = 0
    const std::string txn = field(1, never_changed) + field(2, field(2, field(1, key) + field(2, config_map(name))));
    call(std::string{0, 0, 0, static_cast<char>(txn.size() >> 8), static_cast<char>(txn.size())} + txn);
    // Behind the frame's five bytes and the header: succeeded = true.
    return answer_.size() > 7 && answer_.compare(7 + static_cast<uint8_t>(answer_[6]), 2, "\x10\x01") == 0;
  }

 private:
  void call(std::string request) {
    auto line = [](const char* name, const char* value) {
      return nghttp2_nv{reinterpret_cast<uint8_t*>(const_cast<char*>(name)),
                        reinterpret_cast<uint8_t*>(const_cast<char*>(value)), std::strlen(name), std::strlen(value), 0};
    };
    const nghttp2_nv head[] = {line(":method", "POST"),    line(":scheme", "https"),
                               line(":authority", "etcd"), line(":path", "/etcdserverpb.KV/Txn"),
                               line("te", "trailers"),     line("content-type", "application/grpc")};
    const nghttp2_data_provider body{
        {.ptr = &request},
        [](nghttp2_session*, int32_t, uint8_t* to, size_t room, uint32_t* flags, nghttp2_data_source* from, void*) {
          auto& rest = *static_cast<std::string*>(from->ptr);
          const size_t size = rest.copy(reinterpret_cast<char*>(to), room);
          if (rest.erase(0, size).empty()) *flags |= NGHTTP2_DATA_FLAG_EOF;
          return static_cast<ssize_t>(size);
        }};
    nghttp2_submit_request(session_, nullptr, head, std::size(head), &body, nullptr);
    answer_.clear();
    for (ended_ = false; !ended_;) {
      std::string out;
      const uint8_t* frame = nullptr;
      for (ssize_t n; (n = nghttp2_session_mem_send(session_, &frame)) > 0;)
        out.append(reinterpret_cast<const char*>(frame), static_cast<size_t>(n));
      uint8_t in[16384];
      const bool sent = out.empty() || SSL_write(socket_.ssl, out.data(), static_cast<int>(out.size())) > 0;
      const int n = sent ? SSL_read(socket_.ssl, in, sizeof in) : 0;
      if (n <= 0 || nghttp2_session_mem_recv(session_, in, static_cast<size_t>(n)) < 0)
        throw std::runtime_error("the connection to etcd has ended");
    }
  }

  Socket socket_;
  nghttp2_session* session_ = nullptr;
  std::string answer_;
  bool ended_ = false;
};

std::function<bool(const std::string&)> connect(bool etcd, Target target, const std::string& host) {
  target.host = host;
  target.port = etcd ? 2379 : 6443;
  if (etcd) return [to = std::make_shared<Etcd>(target)](const std::string& name) { return to->create(name); };
  return [to = std::make_shared<Connection>(target)](const std::string& name) {
    return to->request("POST", "/api/v1/namespaces/default/configmaps", "application/json", config_map(name)) == 201;
  };
}

double seconds() { return std::chrono::duration<double>(std::chrono::steady_clock::now().time_since_epoch()).count(); }

}  // namespace

int main(int argc, char** argv) {
  if (argc < 8) return 2;
  const std::vector<std::string> args(argv, argv + argc);
  const Target target = Target::from_kubeconfig(args[2]);
  const size_t connections = std::stoul(args[4]), count = std::stoul(args[6]);
  std::vector<std::vector<double>> latencies(connections);
  std::atomic<size_t> next = 0;
  std::latch go(1);
  double end = 0;
  std::vector<std::thread> threads;
  for (size_t i = 0; i < connections; ++i)
    threads.emplace_back([&, i, create = connect(args[1] == "etcd", target, args[7 + i % (args.size() - 7)])] {
      go.wait();
      for (size_t n; (n = next++) < count;) {
        const double begun = seconds();
        if (begun > end) return;
        if (!create(args[3] + "-" + std::to_string(n))) throw std::runtime_error("a create was refused");
        latencies[i].push_back(seconds() - begun);
      }
    });
  const double begun = seconds();
  end = begun + std::stod(args[5]);
  go.count_down();
  for (auto& thread : threads) thread.join();
  const double took = seconds() - begun;
  std::vector<double> all;
  for (const auto& some : latencies) all.insert(all.end(), some.begin(), some.end());
  std::ranges::sort(all);
  std::printf("%zu %f %f %f\n", all.size(), took, all.at(all.size() / 2), all.at(all.size() * 99 / 100));
}
