#include "net/loadbalancer/announcer.h"

#include <arpa/inet.h>
#include <net/ethernet.h>
#include <net/if.h>
#include <net/if_arp.h>
#include <netpacket/packet.h>
#include <poll.h>
#include <sys/eventfd.h>
#include <sys/ioctl.h>
#include <sys/resource.h>

#include <algorithm>
#include <atomic>

#include "lib/base/guarded.h"
#include "lib/base/log.h"
#include "lib/os/fd.h"

namespace skerry::balancer {
namespace {

constexpr seconds kLookAgain{1}, kRenewAgain{3};
constexpr int kFramesInOneTurn = 512;
constexpr std::string_view kEverybody = "\xff\xff\xff\xff\xff\xff", kAllOfIpv6{"\x33\x33\0\0\0\1", 6};

class LinkAnnouncer final : public Announcer {
  using State = Election::Seat::State;

 public:
  LinkAnnouncer(Options options, Lan lan, os::Fd socket, os::Fd wake, Addresses addresses)
      : node_(options.owner == Owner::kServer ? std::string(kServerPrefix) + options.node : options.node),
        nodes_(std::move(options.nodes)),
        on_silence_(std::move(options.on_silence)),
        fitness_(std::move(options.fitness)),
        socket_(std::move(socket)),
        wake_(std::move(wake)),
        wanted_(std::move(addresses)),
        lan_(std::move(lan)),
        election_(node_),
        thread_("announcer", [this] { run(); }) {}

  ~LinkAnnouncer() override {
    ends_ = true;
    (void)eventfd_write(wake_.get(), 1);
    thread_.join();
  }

  void set(Addresses addresses) override {
    *wanted_.lock() = std::move(addresses);
    (void)eventfd_write(wake_.get(), 1);
  }

 private:
  void run() {
    (void)setpriority(PRIO_PROCESS, 0, -15);  // of this thread: a busy node is not a dead one
    MonoTime next_look{}, next_beat{}, next_renewal{};
    while (!ends_) {
      const MonoTime now = SystemClock().mono();
      eventfd_t woken = 0;
      if (eventfd_read(wake_.get(), &woken) == 0 || now >= next_look) {
        look(now);
        next_look = now + kLookAgain;
      }
      receive();  // before anybody is taken for silent: it may be this thread that slept
      const MonoTime due = election_.advance(now);
      // Alone, an address outlives Skerry. In company it must not, as another node takes it.
      const seconds lifetime = election_.has_company(now) ? std::chrono::floor<seconds>(kLongestHold) : seconds(0);
      const bool renew = std::exchange(lifetime_, lifetime) != lifetime || (lifetime.count() && now >= next_renewal);
      if (renew) next_renewal = now + kRenewAgain;
      if (place(renew) || now >= next_beat) {
        beat(kHold);
        next_beat = now + kBeat;
      }
      if (Silence silence = election_.silence(now); on_silence_ && silence != silence_)
        on_silence_(silence_ = std::move(silence));
      const auto wait = std::min(due, links_.empty() ? next_look : next_beat) - now;
      pollfd fds[] = {{socket_.get(), POLLIN, 0}, {wake_.get(), POLLIN, 0}};
      (void)::poll(fds, 2, static_cast<int>(std::chrono::ceil<milliseconds>(wait).count()));
      if (fds[0].revents != 0) sleep_for(milliseconds(2));  // a flood is not to have a processor at this priority
    }
    look(SystemClock().mono());
    place(true);
    beat(kLongestHold);
  }

  // Empty: it is no Ethernet, or has no carrier.
  std::string mac_of(int link) const {
    ifreq ask{};
    ask.ifr_ifindex = link;
    if (ioctl(socket_.get(), SIOCGIFNAME, &ask) != 0 || ioctl(socket_.get(), SIOCGIFFLAGS, &ask) != 0 ||
        !(ask.ifr_flags & IFF_RUNNING) || ioctl(socket_.get(), SIOCGIFHWADDR, &ask) != 0 ||
        ask.ifr_hwaddr.sa_family != ARPHRD_ETHER)
      return "";
    return {ask.ifr_hwaddr.sa_data, ETH_ALEN};
  }

  // What the machine has now: links come and go, and somebody may have taken an address away.
  void look(MonoTime now) {
    const auto found = lan_.look();
    if (!found) return complain(found.error());
    const Addresses wanted = *wanted_.lock();
    placed_ = found->ours;
    links_.clear();
    std::map<IpAddress, int> possible;
    std::set<IpAddress> there, standby;
    for (const auto& [address, can_serve] : wanted) {
      const int link = found->link_to(address);
      if (link == 0) continue;
      if (!links_.contains(link)) links_[link] = mac_of(link);
      if (found->routers.contains(address)) {  // to take it would cut the whole site off
        if (refused_.insert(address).second)
          LOG_WARN("balancer", address.str() << " belongs to a router and is not announced: choose another address");
        continue;
      }
      const Fitness fitness = fitness_ ? fitness_(address) : Fitness::kFit;
      if (fitness == Fitness::kImpaired) standby.insert(address);
      if (can_serve && fitness != Fitness::kUnfit && !links_[link].empty()) possible[address] = link;
      if (placed_.contains(address)) there.insert(address);
    }
    election_.set_standby(std::move(standby));
    for (const auto& [address, name] : nodes_)
      if (links_.contains(found->link_to(address))) election_.expect(name, now);
    for (const auto& [address, link] : election_.stand_for(possible, there, now))
      send(link, kHeartbeatEtherType, kEverybody, write_heartbeat({node_, milliseconds(0), {address}})[0]);
  }

  void receive() {
    char frame[1500];
    for (int i = 0; i < kFramesInOneTurn; ++i) {
      sockaddr_ll from{};
      socklen_t size = sizeof from;
      const ssize_t n = recvfrom(socket_.get(), frame, sizeof frame, 0, reinterpret_cast<sockaddr*>(&from), &size);
      if (n < 0) return;
      // Not from the pods' bridge, nor from a VLAN that this machine is not in.
      if (from.sll_pkttype != PACKET_BROADCAST || !links_.contains(from.sll_ifindex)) continue;
      if (const auto heard = parse_heartbeat({frame, static_cast<size_t>(n)}))
        election_.hear(from.sll_ifindex, *heard, SystemClock().mono());
    }
  }

  // Makes the links agree with the election. True: an address has come.
  bool place(bool renew) {
    auto& seats = election_.seats();
    std::erase_if(placed_, [&](const auto& entry) {
      const auto seat = seats.find(entry.first);
      if (seat != seats.end() && seat->second.state != State::kWaits && seat->second.link == entry.second) return false;
      LOG_INFO("balancer", "this node stops announcing " << entry.first.str());
      (void)lan_.remove(entry.first, entry.second);  // if it stays, the next look finds it
      return true;
    });
    bool came = false;
    for (auto& [address, seat] : seats) {
      if (seat.state != State::kHolds || (!renew && seat.news == 0 && placed_.contains(address))) continue;
      if (Status put = lan_.put(address, seat.link, lifetime_); !put) {
        complain(put.error());
        seat = {seat.link, State::kWaits, SystemClock().mono() + kLongestHold};  // another may do better
      } else if (placed_.emplace(address, seat.link).second) {
        LOG_INFO("balancer", "this node announces " << address.str());
        came = true;
      }
    }
    return came;
  }

  void beat(milliseconds hold) {
    for (const auto& [link, mac] : links_) {
      if (mac.empty()) continue;
      Heartbeat own{node_, hold}, as_standby{.node = node_, .hold = hold, .standby = true};
      for (auto& [address, seat] : election_.seats()) {
        if (seat.link != link || seat.state != State::kHolds) continue;
        (election_.is_standby(address) ? as_standby : own).addresses.push_back(address);
        if (seat.news == 0) continue;
        --seat.news;
        send(link, address.is_v4() ? ETH_P_ARP : ETH_P_IPV6, address.is_v4() ? kEverybody : kAllOfIpv6,
             write_arrival(address, mac));
      }
      for (const std::string& frame : write_heartbeat(own)) send(link, kHeartbeatEtherType, kEverybody, frame);
      if (as_standby.addresses.empty()) continue;
      for (const std::string& frame : write_heartbeat(as_standby)) send(link, kHeartbeatEtherType, kEverybody, frame);
    }
  }

  void send(int link, uint16_t type, std::string_view mac, const std::string& frame) const {
    sockaddr_ll to{};
    to.sll_family = AF_PACKET;
    to.sll_protocol = htons(type);
    to.sll_ifindex = link;
    to.sll_halen = ETH_ALEN;
    std::memcpy(to.sll_addr, mac.data(), ETH_ALEN);
    (void)sendto(socket_.get(), frame.data(), frame.size(), 0, reinterpret_cast<sockaddr*>(&to), sizeof to);
  }

  void complain(const Error& error) {
    if (std::exchange(complaint_, error.message) != error.message) LOG_WARN("balancer", error.message);
  }

  const std::string node_;
  const Nodes nodes_;
  const std::function<void(Silence)> on_silence_;
  const std::function<Fitness(const IpAddress&)> fitness_;
  const os::Fd socket_, wake_;
  Guarded<Addresses> wanted_;
  std::atomic<bool> ends_{false};
  // The thread's own.
  Lan lan_;
  Election election_;
  std::map<int, std::string> links_;  // on which addresses of pools lie, with our MAC there
  std::map<IpAddress, int> placed_;   // what is on them
  std::set<IpAddress> refused_;       // that was told
  seconds lifetime_{-1};
  Silence silence_;
  std::string complaint_;
  Thread thread_;
};

}  // namespace

Result<std::unique_ptr<Announcer>> Announcer::start(Options options, Addresses addresses) {
  os::Fd frames(socket(AF_PACKET, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, htons(kHeartbeatEtherType)));
  if (!frames) return errno_error("open a packet socket for floating addresses", errno);
  os::Fd wake(eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK));
  if (!wake) return errno_error("eventfd", errno);
  Lan lan = TRY(Lan::open(options.instance, options.owner));
  return std::unique_ptr<Announcer>(
      new LinkAnnouncer(std::move(options), std::move(lan), std::move(frames), std::move(wake), std::move(addresses)));
}

}  // namespace skerry::balancer
