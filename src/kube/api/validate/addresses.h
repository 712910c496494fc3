// Rules for IP addresses, ranges and domains, wherever they stand.
#pragma once

#include "kube/api/validate/spot.h"
#include "lib/base/ip_address.h"

namespace skerry::api {

// What is meant, also where it has leading zeros or is IPv4 written as IPv6; no address if nothing.
IpAddress meant_address(std::string_view text);
IpRange meant_range(std::string_view text);
bool are_of_both_families(const IpAddress& a, const IpAddress& b);

// Older fields take IPv6 in any spelling, and warn of it. Newer ones ask address_problem() and range_problem().
std::string ip_problem(std::string_view text);
std::string cidr_problem(std::string_view text);
std::string range_problem(std::string_view text);
void warn_of_spelling(const Spot& address);
bool check_ip(const Spot& address);
bool check_cidr(const Spot& range);

// Addresses that cannot be another host.
std::string special_ip_problem(std::string_view text);
// "example.com/name".
void check_domain_path(const Spot& name);
// An entry of status.loadBalancer.ingress.
void check_balancer_address(const Spot& entry);

}  // namespace skerry::api
