// getaddrinfo and its relatives, on Skerry's resolver.
#include <arpa/inet.h>
#include <netdb.h>

#include <cstdio>
#include <cstring>
#include <new>

#include "lib/base/strings.h"
#include "lib/resolver/resolver.h"

namespace skerry::libc {
namespace {

using resolver::Address;
using resolver::Families;
using resolver::Lookup;

constinit resolver::Resolver g_resolver;

// One element of the list that getaddrinfo returns.
struct AddressEntry : addrinfo {
  os::SocketAddress address;
  std::string canonical_name;
};

void free_entries(addrinfo* list) {
  while (list != nullptr) delete static_cast<AddressEntry*>(std::exchange(list, list->ai_next));
}

// Like glibc, this accepts the short forms of IPv4 such as 127.1.
std::optional<Address> parse_numeric_host(const char* host) {
  if (auto address = Address::parse(host)) return address;
  in_addr v4{};
  if (std::strpbrk(host, " \t\n\v\f\r") != nullptr || ::inet_aton(host, &v4) == 0) return std::nullopt;
  return Address{IpAddress::v4(ntohl(v4.s_addr))};
}

int find_addresses(const char* host, const addrinfo& hints, std::vector<Address>& out) {
  const int family = hints.ai_family;
  if (host == nullptr) {
    const bool passive = (hints.ai_flags & AI_PASSIVE) != 0;
    if (family != AF_INET6) out.push_back({IpAddress::v4(passive ? INADDR_ANY : INADDR_LOOPBACK)});
    if (family != AF_INET) out.push_back({*IpAddress::parse(passive ? "::" : "::1")});
    return 0;
  }
  if (const auto address = parse_numeric_host(host)) {
    if (family == (address->ip.is_v4() ? AF_INET6 : AF_INET)) return EAI_ADDRFAMILY;
    if (!address->interface.empty() && address->interface_index() == 0) return EAI_NONAME;
    out = {*address};
    return 0;
  }
  if ((hints.ai_flags & AI_NUMERICHOST) != 0) return EAI_NONAME;
  const Families families = family == AF_INET    ? Families::kIpv4
                            : family == AF_INET6 ? Families::kIpv6
                                                 : Families::kBoth;
  Lookup lookup = g_resolver.resolve(host, families);
  out = std::move(lookup.addresses);
  return !out.empty() ? 0 : lookup.outcome == Lookup::Outcome::kNotFound ? EAI_NONAME : EAI_AGAIN;
}

int get_address_info(const char* host, const char* service, const addrinfo& hints, addrinfo** list) {
  if (host == nullptr && service == nullptr) return EAI_NONAME;
  if (hints.ai_family != AF_UNSPEC && hints.ai_family != AF_INET && hints.ai_family != AF_INET6) return EAI_FAMILY;
  const int64_t port = service == nullptr || *service == '\0' ? 0 : parse_int(service).value_or(-1);
  if (port < 0 || port > 65535) return EAI_SERVICE;
  std::vector<Address> addresses;
  if (const int error = find_addresses(host, hints, addresses)) return error;

  addrinfo** next = list;
  for (const Address& address : addresses) {
    auto* entry = new AddressEntry();
    *next = entry;
    next = &entry->ai_next;
    entry->address = address.with_port(static_cast<uint16_t>(port));
    entry->ai_family = entry->address.family();
    entry->ai_addr = entry->address.get();
    entry->ai_addrlen = entry->address.size();
    entry->ai_socktype = hints.ai_socktype != 0 ? hints.ai_socktype : SOCK_STREAM;
    entry->ai_protocol = hints.ai_protocol;
    if ((hints.ai_flags & AI_CANONNAME) != 0 && host != nullptr) {
      entry->canonical_name = host;
      entry->ai_canonname = entry->canonical_name.data();
    }
  }
  return 0;
}

}  // namespace

// NOLINTBEGIN(bugprone-reserved-identifier): these are glibc's names
extern "C" {

int getaddrinfo(const char* host, const char* service, const addrinfo* hints, addrinfo** result) {
  addrinfo* list = nullptr;
  try {
    const int error = get_address_info(host, service, hints != nullptr ? *hints : addrinfo{}, &list);
    if (error == 0) *result = list;
    return error;
  } catch (const std::bad_alloc&) {  // the caller may be C
    free_entries(list);
    return EAI_MEMORY;
  }
}

void freeaddrinfo(addrinfo* list) noexcept { free_entries(list); }

// Always numeric.
int getnameinfo(const sockaddr* address, socklen_t size, char* host, socklen_t host_size, char* service,
                socklen_t service_size, int flags) {
  const int family = address->sa_family;
  if ((family != AF_INET || size < sizeof(sockaddr_in)) && (family != AF_INET6 || size < sizeof(sockaddr_in6)))
    return EAI_FAMILY;
  if ((flags & NI_NAMEREQD) != 0) return EAI_NONAME;
  const auto* v4 = reinterpret_cast<const sockaddr_in*>(address);
  const void* ip = &v4->sin_addr;
  if (family == AF_INET6) ip = &reinterpret_cast<const sockaddr_in6*>(address)->sin6_addr;
  if (host != nullptr && host_size > 0 && ::inet_ntop(family, ip, host, host_size) == nullptr) return EAI_OVERFLOW;
  if (service == nullptr || service_size == 0) return 0;
  const int length = std::snprintf(service, service_size, "%d", ntohs(v4->sin_port));
  return static_cast<socklen_t>(length) < service_size ? 0 : EAI_OVERFLOW;
}

// httplib calls this to have resolv.conf read again, which every lookup does.
// It is wrapped because glibc defines it beside variables that every thread has.
int __wrap___res_init() { return 0; }

// Parts of OpenSSL and c-ares that Skerry does not call refer to these. They find nothing.
hostent* gethostbyname(const char*) { return nullptr; }
servent* getservbyname(const char*, const char*) { return nullptr; }
int getservbyname_r(const char*, const char*, servent*, char*, size_t, servent** result) {
  *result = nullptr;
  return 0;
}
int getservbyport_r(int, const char*, servent*, char*, size_t, servent** result) {
  *result = nullptr;
  return 0;
}
}
// NOLINTEND(bugprone-reserved-identifier)

}  // namespace skerry::libc
