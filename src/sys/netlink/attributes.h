// Iterates over netlink attributes. libmnl's own macros do not compile as C++.
#pragma once
#include <arpa/inet.h>
#include <libmnl/libmnl.h>

#include <string>

namespace panal {

template <class F>
void each_attribute(const nlmsghdr* h, size_t skip, F visit) {
  const auto* end = static_cast<const char*>(mnl_nlmsg_get_payload_tail(h));
  for (const auto* a = static_cast<const nlattr*>(mnl_nlmsg_get_payload_offset(h, skip));
       mnl_attr_ok(a, static_cast<int>(end - reinterpret_cast<const char*>(a))); a = mnl_attr_next(a))
    visit(a);
}
template <class F>
void each_nested(const nlattr* outer, F visit) {
  const auto* end = static_cast<const char*>(mnl_attr_get_payload(outer)) + mnl_attr_get_payload_len(outer);
  for (const auto* a = static_cast<const nlattr*>(mnl_attr_get_payload(outer));
       mnl_attr_ok(a, static_cast<int>(end - reinterpret_cast<const char*>(a))); a = mnl_attr_next(a))
    visit(a);
}

inline std::string address_text(const nlattr* attribute, int family) {
  char text[INET6_ADDRSTRLEN];
  return ::inet_ntop(family, mnl_attr_get_payload(attribute), text, sizeof text) ? text : "";
}

}  // namespace panal
