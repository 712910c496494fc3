// Network: what simulated machines send each other.
//
// Whoever asks the C library for sockets, poll(), epoll, eventfd or timerfd gets those of this file (rules.mk), so
// HTTP, TLS and all above run as they are. A connection is like one of TCP: bytes arrive late, but once and in order,
// or it breaks. What is dropped is sent again with growing pauses; who hears nothing of what he sent gives up after
// TCP_USER_TIMEOUT, or 15 minutes; who only listens asks once a minute whether there is still somebody.
#pragma once

#include <set>
#include <string>

#include "kernel.h"

namespace skerry::sim {

inline constexpr Time kUsualDelay = 2 * kMillisecond;  // at most

// Between one machine and all others. It is there until the program ends.
struct Wire {
  explicit Wire(std::string address);  // IPv4, no other machine's
  const std::string address;
  bool on = true;                            // false: the machine has no power
  Time least = 100'000, most = kUsualDelay;  // from one end to the other
  bool silent = false;                       // packets are dropped
  uint64_t cut_one_in = 0;                   // packets that come or go, and the connection breaks instead
  std::set<const Wire*> deaf_to;             // their packets to it are dropped
  uint64_t bytes = 0;  // of its connections, both ways, as IPv4 packets with their acknowledgements
};

bool is_dropped(const Wire& from, const Wire& to);
// When a packet arrives that sets off now.
Time on_the_way(const Wire& a, const Wire& b);

// By all connections, both ways, until now.
uint64_t bytes_carried();

// All connections of that machine break, and both ends are told.
void cut_connections(const Wire& wire);
// After kill() of a process: its connections end, as its kernel says goodbye; without power nobody does.
void close_sockets(const Process& process, bool says_goodbye);

// write() of somebody whose descriptor may be a socket (disk.cc has that call): false if it is none.
bool write_to_socket(int fd, const void* data, size_t size, ssize_t& written);

}  // namespace skerry::sim
