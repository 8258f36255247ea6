#include "sys/ipsec/xfrm.h"

#include <arpa/inet.h>
#include <linux/xfrm.h>

#include <algorithm>
#include <cstring>
#include <map>

#include "base/fd.h"
#include "sys/ipsec/associations.h"
#include "sys/netlink/attributes.h"
#include "sys/netlink/message.h"

namespace panal::ipsec {

namespace {

constexpr const char* kCipher = "rfc4106(gcm(aes))";
constexpr uint32_t kTagBits = 128;
// The lower number wins.
constexpr uint32_t kAllowPriority = 1000;
constexpr uint32_t kBlockPriority = 2000;

// A netlink socket for XFRM requests and dumps.
class Xfrm {
 public:
  static Result<Xfrm> open() {
    Fd socket(::socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_XFRM));
    if (!socket) return fail(sys_error(errno, "open an IPsec socket"));
    return Xfrm(std::move(socket));
  }

  // Sends one request and reads the kernel's reply. The errno values in `ignored_errors` count as success.
  // `what` names the operation in an error.
  Result<> request(nlmsghdr* message, std::string_view what, std::initializer_list<int> ignored_errors = {}) {
    TRYV(send(message));
    const ssize_t size = ::recv(socket_.get(), buffer_.data(), buffer_.size(), 0);
    if (size < 0) return fail(sys_error(errno, what));
    const auto* response = reinterpret_cast<const nlmsghdr*>(buffer_.data());
    if (response->nlmsg_type != NLMSG_ERROR) return {};
    const int error = -static_cast<const nlmsgerr*>(mnl_nlmsg_get_payload(response))->error;
    if (error == 0 || std::ranges::find(ignored_errors, error) != ignored_errors.end()) return {};
    return fail(sys_error(error, what));
  }

  template <class F>
  Result<> dump(int type, F visit) {
    netlink::Message message(type);
    message.header->nlmsg_flags = NLM_F_REQUEST | NLM_F_DUMP;
    TRYV(send(message.header));
    for (;;) {
      const ssize_t size = ::recv(socket_.get(), buffer_.data(), buffer_.size(), 0);
      if (size < 0) return fail(sys_error(errno, "list IPsec state"));
      int left = static_cast<int>(size);
      for (const auto* h = reinterpret_cast<const nlmsghdr*>(buffer_.data()); mnl_nlmsg_ok(h, left);
           h = mnl_nlmsg_next(h, &left)) {
        if (h->nlmsg_type == NLMSG_DONE) return {};
        if (h->nlmsg_type == NLMSG_ERROR)
          return fail(Code::kInternal, "list IPsec state: the kernel rejected the request");
        visit(h);
      }
    }
  }

 private:
  explicit Xfrm(Fd socket) : socket_(std::move(socket)) {}
  Result<> send(nlmsghdr* message) {
    message->nlmsg_seq = 1;
    if (::send(socket_.get(), message, message->nlmsg_len, 0) >= 0) return {};
    return fail(sys_error(errno, "IPsec"));
  }

  Fd socket_;
  std::vector<char> buffer_ = std::vector<char>(65536);
};

xfrm_address_t raw(const netlink::Address& address) {
  xfrm_address_t out{};
  std::memcpy(&out, address.bytes.data(), address.size());
  return out;
}

std::string text_of(const xfrm_address_t& address, int family) {
  std::array<char, INET6_ADDRSTRLEN> out;
  return ::inet_ntop(family, &address, out.data(), out.size()) ? out.data() : "";
}

// The time limits are 0, which means that they never expire.
xfrm_lifetime_cfg unlimited_lifetime() {
  return {.soft_byte_limit = XFRM_INF,
          .hard_byte_limit = XFRM_INF,
          .soft_packet_limit = XFRM_INF,
          .hard_packet_limit = XFRM_INF};
}

// ---- Associations

// Installs an association for the network on `port`, and succeeds if it exists. There is no replay window,
// because a restarted node resets its sequence numbers.
Result<> add(Xfrm& xfrm, const Association& a, uint16_t port) {
  TRY(const auto from, netlink::parse_address(a.from));
  TRY(const auto to, netlink::parse_address(a.to));
  netlink::Message message(XFRM_MSG_NEWSA, NLM_F_CREATE | NLM_F_EXCL);
  auto* info = message.body<xfrm_usersa_info>();
  info->id = {.daddr = raw(to), .spi = htonl(a.spi), .proto = IPPROTO_ESP};
  info->saddr = raw(from);
  info->family = static_cast<uint16_t>(from.family);
  info->sel.family = info->family;
  // The request ID ties the association to the policies of its network, and identifies it in a listing.
  info->reqid = port;
  info->mode = XFRM_MODE_TRANSPORT;
  info->lft = unlimited_lifetime();
  // The attribute is an xfrm_algo_aead, directly followed by the key.
  std::array<char, sizeof(xfrm_algo_aead) + kKeyBytes> cipher{};
  xfrm_algo_aead head{};
  std::strcpy(head.alg_name, kCipher);
  head.alg_key_len = kKeyBytes * 8;
  head.alg_icv_len = kTagBits;
  std::memcpy(cipher.data(), &head, sizeof head);
  std::memcpy(cipher.data() + sizeof head, a.key.data(), kKeyBytes);
  mnl_attr_put(message.header, XFRMA_ALG_AEAD, cipher.size(), cipher.data());
  return xfrm.request(message.header, "add an IPsec association", {EEXIST});
}

Result<> remove(Xfrm& xfrm, const Association& a) {
  TRY(const auto to, netlink::parse_address(a.to));
  netlink::Message message(XFRM_MSG_DELSA);
  *message.body<xfrm_usersa_id>() = {.daddr = raw(to),
                                     .spi = htonl(a.spi),
                                     .family = static_cast<uint16_t>(to.family),
                                     .proto = IPPROTO_ESP};
  return xfrm.request(message.header, "remove an IPsec association", {ESRCH});
}

Result<std::set<Association>> list_associations(Xfrm& xfrm, uint16_t port) {
  std::set<Association> out;
  TRYV(xfrm.dump(XFRM_MSG_GETSA, [&](const nlmsghdr* h) {
    const auto* info = static_cast<const xfrm_usersa_info*>(mnl_nlmsg_get_payload(h));
    // Panal marks a network's associations by using its VXLAN port as their request ID.
    if (info->reqid != port || info->id.proto != IPPROTO_ESP) return;
    Association a{text_of(info->saddr, info->family), text_of(info->id.daddr, info->family),
                  ntohl(info->id.spi), ""};
    each_attribute(h, sizeof(xfrm_usersa_info), [&](const nlattr* attribute) {
      if (mnl_attr_get_type(attribute) != XFRMA_ALG_AEAD) return;
      const auto* cipher = static_cast<const char*>(mnl_attr_get_payload(attribute));
      const size_t size = mnl_attr_get_payload_len(attribute);
      if (size > sizeof(xfrm_algo_aead))
        a.key.assign(cipher + sizeof(xfrm_algo_aead), size - sizeof(xfrm_algo_aead));
    });
    out.insert(std::move(a));
  }));
  return out;
}

// ---- Policies

// Selects the packets of one network in one direction, for one peer or, if `peer` is empty, for all hosts.
struct Policy {
  uint8_t direction = XFRM_POLICY_OUT;
  std::string peer;
  uint16_t family = AF_INET;
  auto operator<=>(const Policy&) const = default;
};

// Returns the selector for UDP packets to `port`. For a policy with a peer, it matches only those between
// that peer and `self`, this node's address.
Result<xfrm_selector> selector_of(const Policy& policy, const std::string& self, uint16_t port) {
  xfrm_selector out{};
  out.family = policy.family;
  out.proto = IPPROTO_UDP;
  out.dport = htons(port);
  out.dport_mask = 0xffff;
  if (policy.peer.empty()) return out;
  const bool is_outgoing = policy.direction == XFRM_POLICY_OUT;
  TRY(const auto from, netlink::parse_address(is_outgoing ? self : policy.peer));
  TRY(const auto to, netlink::parse_address(is_outgoing ? policy.peer : self));
  out.saddr = raw(from);
  out.daddr = raw(to);
  out.prefixlen_s = out.prefixlen_d = static_cast<uint8_t>(from.prefix);
  return out;
}

// Adds or replaces a policy. One with a peer requires ESP, and one without blocks the packets. An `spi` of 0
// allows any of the network's associations.
Result<> update_policy(Xfrm& xfrm, const Policy& policy, const std::string& self, uint16_t port,
                       uint32_t spi) {
  netlink::Message message(XFRM_MSG_UPDPOLICY);
  auto* info = message.body<xfrm_userpolicy_info>();
  TRY(info->sel, selector_of(policy, self, port));
  info->dir = policy.direction;
  info->lft = unlimited_lifetime();
  info->action = policy.peer.empty() ? XFRM_POLICY_BLOCK : XFRM_POLICY_ALLOW;
  info->priority = policy.peer.empty() ? kBlockPriority : kAllowPriority;
  if (!policy.peer.empty()) {
    xfrm_user_tmpl transform{};
    transform.id = {.daddr = info->sel.daddr, .spi = htonl(spi), .proto = IPPROTO_ESP};
    transform.saddr = info->sel.saddr;
    transform.family = policy.family;
    transform.reqid = port;
    transform.mode = XFRM_MODE_TRANSPORT;
    // These masks allow every algorithm, so the association alone determines the cipher.
    transform.aalgos = transform.ealgos = transform.calgos = ~0u;
    mnl_attr_put(message.header, XFRMA_TMPL, sizeof transform, &transform);
  }
  return xfrm.request(message.header, "add an IPsec policy");
}

Result<> remove(Xfrm& xfrm, const Policy& policy, const std::string& self, uint16_t port) {
  netlink::Message message(XFRM_MSG_DELPOLICY);
  auto* id = message.body<xfrm_userpolicy_id>();
  TRY(id->sel, selector_of(policy, self, port));
  id->dir = policy.direction;
  return xfrm.request(message.header, "remove an IPsec policy", {ENOENT});
}

struct InstalledPolicy {
  std::string self;
  uint32_t spi = 0;
};

Result<std::map<Policy, InstalledPolicy>> list_policies(Xfrm& xfrm, uint16_t port) {
  std::map<Policy, InstalledPolicy> out;
  TRYV(xfrm.dump(XFRM_MSG_GETPOLICY, [&](const nlmsghdr* h) {
    const auto* info = static_cast<const xfrm_userpolicy_info*>(mnl_nlmsg_get_payload(h));
    const xfrm_selector& sel = info->sel;
    if (sel.proto != IPPROTO_UDP || sel.dport != htons(port)) return;
    if (info->priority != kAllowPriority && info->priority != kBlockPriority)
      return;  // It belongs to another program.
    Policy policy{info->dir, "", sel.family};
    InstalledPolicy installed;
    // A policy without a source prefix is one of those that block the port for all hosts.
    if (sel.prefixlen_s != 0) {
      const bool is_outgoing = info->dir == XFRM_POLICY_OUT;
      policy.peer = text_of(is_outgoing ? sel.daddr : sel.saddr, sel.family);
      installed.self = text_of(is_outgoing ? sel.saddr : sel.daddr, sel.family);
    }
    each_attribute(h, sizeof(xfrm_userpolicy_info), [&](const nlattr* a) {
      if (mnl_attr_get_type(a) == XFRMA_TMPL && mnl_attr_get_payload_len(a) >= sizeof(xfrm_user_tmpl))
        installed.spi = ntohl(static_cast<const xfrm_user_tmpl*>(mnl_attr_get_payload(a))->id.spi);
    });
    out.emplace(std::move(policy), std::move(installed));
  }));
  return out;
}

// Returns the policies that must exist, each with the SPI for outgoing packets.
std::map<Policy, uint32_t> desired_policies(const OverlayEncryption& encryption) {
  std::map<Policy, uint32_t> out;
  // The policies without a peer block the port for all hosts, and those of each peer take precedence.
  for (const uint16_t family : {AF_INET, AF_INET6})
    for (const uint8_t direction : {XFRM_POLICY_IN, XFRM_POLICY_OUT}) out[{direction, "", family}] = 0;
  for (const auto& peer : encryption.peers) {
    const uint16_t family = peer.address.find(':') == std::string::npos ? AF_INET : AF_INET6;
    out[{XFRM_POLICY_IN, peer.address, family}] = 0;
    out[{XFRM_POLICY_OUT, peer.address, family}] = outgoing_association(encryption, peer).spi;
  }
  return out;
}

// A kernel in lockdown mode reports keys as zeros.
bool is_hidden(const std::string& key) { return key.find_first_not_of('\0') == std::string::npos; }

// Checks that the kernel supports the cipher by adding and removing an unused association.
Result<> probe_cipher(Xfrm& xfrm, uint16_t port) {
  const Association probe{"127.0.0.1", "127.0.0.2", spi_of(port, 0, 0), std::string(kKeyBytes, '\1')};
  auto added = add(xfrm, probe, port);
  if (added) return remove(xfrm, probe);
  return fail(Code::kUnsupported,
              "this node's kernel cannot encrypt overlay traffic (it lacks IPsec ESP with AES-GCM): " +
                  added.error().message);
}

}  // namespace

// New associations are added before the policies that use them, and old ones are removed last.
Result<bool> reconcile(const OverlayEncryption& encryption) {
  auto opened = Xfrm::open();
  if (!opened)
    return fail(Code::kUnsupported, "this node's kernel does not support IPsec: " + opened.error().message);
  Xfrm& xfrm = *opened;
  TRY(const auto policies_before, list_policies(xfrm, encryption.port));
  // A new network may have no peers and thus no associations, but must still fail if it cannot be encrypted.
  if (policies_before.empty()) TRYV(probe_cipher(xfrm, encryption.port));
  TRY(auto before, list_associations(xfrm, encryption.port));
  bool changed = false;
  for (const auto& a : desired_associations(encryption)) {
    const auto has_same_id = [&](const Association& b) { return b.to == a.to && b.spi == a.spi; };
    const auto installed = std::ranges::find_if(before, has_same_id);
    const bool is_current = installed != before.end() && installed->from == a.from &&
                            (installed->key == a.key || is_hidden(installed->key));
    if (!is_current) {
      changed = true;
      if (installed != before.end()) TRYV(remove(xfrm, *installed));  // Of an earlier network on this port.
      TRYV(add(xfrm, a, encryption.port));
    }
    if (installed != before.end()) before.erase(installed);
  }
  // A peer's policies contain this node's address, so they are replaced when that address changes.
  const auto wanted = desired_policies(encryption);
  for (const auto& [policy, spi] : wanted) {
    const auto installed = policies_before.find(policy);
    if (installed != policies_before.end() && installed->second.spi == spi &&
        (policy.peer.empty() || installed->second.self == encryption.self.address))
      continue;
    changed = true;
    TRYV(update_policy(xfrm, policy, encryption.self.address, encryption.port, spi));
  }
  for (const auto& [policy, installed] : policies_before)
    if (!wanted.contains(policy) || (!policy.peer.empty() && installed.self != encryption.self.address))
      TRYV(remove(xfrm, policy, installed.self, encryption.port));
  // The loop over the desired associations has erased those from `before`, so the rest are obsolete.
  for (const auto& a : before) TRYV(remove(xfrm, a));
  return changed;
}

Result<> remove_all(uint16_t port) {
  TRY(Xfrm xfrm, Xfrm::open());
  TRY(const auto policies, list_policies(xfrm, port));
  for (const auto& [policy, installed] : policies) TRYV(remove(xfrm, policy, installed.self, port));
  TRY(const auto associations, list_associations(xfrm, port));
  for (const auto& a : associations) TRYV(remove(xfrm, a));
  return {};
}

}  // namespace panal::ipsec
