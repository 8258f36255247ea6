#include "sys/tunnel/kernel_wireguard.h"

#include <linux/genetlink.h>
#include <linux/time_types.h>
#include <linux/wireguard.h>

#include <algorithm>
#include <cstring>
#include <span>

#include "sys/loop/socket_address.h"
#include "sys/netlink/attributes.h"
#include "sys/netlink/link_kinds.h"
#include "sys/netlink/message.h"
#include "sys/netlink/namespaces.h"

namespace panal {
namespace {

using netlink::Message;

// The device's name until it is in the sandbox.
constexpr const char* kHostName = "panal-wg";
// A prefix takes 28 bytes, and a Message holds 4 KiB.
constexpr size_t kMaxPrefixesPerMessage = 100;

// ---- Requests

// Returns the message type that the kernel has assigned to WireGuard.
Result<uint16_t> find_family(Rtnl& socket) {
  Message message(GENL_ID_CTRL);
  *message.body<genlmsghdr>() = {.cmd = CTRL_CMD_GETFAMILY, .version = 1};
  mnl_attr_put_strz(message.header, CTRL_ATTR_FAMILY_NAME, WG_GENL_NAME);
  uint16_t family = 0;
  TRYV(socket.query(message.header, "find the WireGuard module", [&](const nlmsghdr* response) {
    each_attribute(response, sizeof(genlmsghdr), [&](const nlattr* a) {
      if (mnl_attr_get_type(a) == CTRL_ATTR_FAMILY_ID) family = mnl_attr_get_u16(a);
    });
  }));
  return family;
}

// A generic netlink socket in the sandbox.
struct DeviceSocket {
  Rtnl socket;
  uint16_t family;

  static Result<DeviceSocket> open(const std::string& sandbox) {
    TRY(auto ns, NamespaceGuard::enter(sandbox));
    TRY(auto socket, Rtnl::open_generic());
    TRY(const uint16_t family, find_family(socket));
    return DeviceSocket{std::move(socket), family};
  }

  // `put_attributes` adds what to change.
  Result<> set(std::string_view what, const std::function<Result<>(nlmsghdr*)>& put_attributes) {
    Message message(family);
    begin(message, WG_CMD_SET_DEVICE);
    TRYV(put_attributes(message.header));
    return socket.request(message.header, what, kTunnelInterface);
  }

  Result<> get(std::function<void(const nlmsghdr*)> visit) {
    Message message(family);
    begin(message, WG_CMD_GET_DEVICE);
    return socket.dump(message.header, std::move(visit));
  }

  static void begin(Message& message, uint8_t command) {
    *message.body<genlmsghdr>() = {.cmd = command, .version = WG_GENL_VERSION};
    mnl_attr_put_strz(message.header, WGDEVICE_A_IFNAME, kTunnelInterface);
  }
};

Result<> put_key(nlmsghdr* message, uint16_t type, const std::string& key) {
  TRY(const std::string bytes, decode_tunnel_key(key));
  mnl_attr_put(message, type, bytes.size(), bytes.data());
  return {};
}

Result<> put_prefixes(nlmsghdr* message, std::span<const std::string> prefixes) {
  nlattr* list = mnl_attr_nest_start(message, WGPEER_A_ALLOWEDIPS);
  for (const std::string& text : prefixes) {
    TRY(const netlink::Address prefix, netlink::parse_address(text));
    nlattr* item = mnl_attr_nest_start(message, 0);
    mnl_attr_put_u16(message, WGALLOWEDIP_A_FAMILY, static_cast<uint16_t>(prefix.family));
    mnl_attr_put(message, WGALLOWEDIP_A_IPADDR, prefix.size(), prefix.bytes.data());
    mnl_attr_put_u8(message, WGALLOWEDIP_A_CIDR_MASK, static_cast<uint8_t>(prefix.prefix));
    mnl_attr_nest_end(message, item);
  }
  mnl_attr_nest_end(message, list);
  return {};
}

// Writes the edit of one peer into a WG_CMD_SET_DEVICE message. `prefixes` is the part of the edit's prefixes
// that this message carries.
Result<> put_peer(nlmsghdr* message, const TunnelPeerEdit& edit, std::span<const std::string> prefixes) {
  nlattr* list = mnl_attr_nest_start(message, WGDEVICE_A_PEERS);
  nlattr* item = mnl_attr_nest_start(message, 0);
  TRYV(put_key(message, WGPEER_A_PUBLIC_KEY, edit.public_key));
  if (edit.remove) mnl_attr_put_u32(message, WGPEER_A_FLAGS, WGPEER_F_REMOVE_ME);
  if (const auto endpoint = parse_host_port(edit.endpoint, 0); endpoint && !edit.endpoint.empty()) {
    TRY(auto address, SocketAddress::parse(*endpoint));
    mnl_attr_put(message, WGPEER_A_ENDPOINT, address.size, address.get());
  }
  mnl_attr_put_u16(message, WGPEER_A_PERSISTENT_KEEPALIVE_INTERVAL,
                   static_cast<uint16_t>(edit.keepalive / 1s));
  TRYV(put_prefixes(message, prefixes));
  mnl_attr_nest_end(message, item);
  mnl_attr_nest_end(message, list);
  return {};
}

// The prefixes may need several messages. An edit without any still needs one.
Result<> apply_edit(DeviceSocket& device, const TunnelPeerEdit& edit) {
  std::span<const std::string> remaining = edit.add_allowed;
  do {
    const auto prefixes = remaining.first(std::min(remaining.size(), kMaxPrefixesPerMessage));
    remaining = remaining.subspan(prefixes.size());
    TRYV(
        device.set("change a peer of", [&](nlmsghdr* message) { return put_peer(message, edit, prefixes); }));
  } while (!remaining.empty());
  return {};
}

// ---- Responses

template <class T>
T read_struct(const nlattr* attribute) {
  T value{};
  std::memcpy(&value, mnl_attr_get_payload(attribute),
              std::min<size_t>(sizeof value, mnl_attr_get_payload_len(attribute)));
  return value;
}

std::string read_prefix(const nlattr* item) {
  std::string address;
  int length = 0;
  each_nested(item, [&](const nlattr* a) {
    if (mnl_attr_get_type(a) == WGALLOWEDIP_A_CIDR_MASK) length = mnl_attr_get_u8(a);
    if (mnl_attr_get_type(a) == WGALLOWEDIP_A_IPADDR)
      address = address_text(a, mnl_attr_get_payload_len(a) == sizeof(in_addr) ? AF_INET : AF_INET6);
  });
  return address + "/" + std::to_string(length);
}

TunnelPeerStatus read_peer(const nlattr* item, WallTime now) {
  TunnelPeerStatus peer;
  each_nested(item, [&](const nlattr* a) {
    const int type = mnl_attr_get_type(a);
    if (type == WGPEER_A_PUBLIC_KEY)
      peer.public_key =
          base64_encode({static_cast<const char*>(mnl_attr_get_payload(a)), mnl_attr_get_payload_len(a)});
    if (type == WGPEER_A_ENDPOINT)
      peer.endpoint = SocketAddress{read_struct<sockaddr_storage>(a)}.host_port().text();
    if (type == WGPEER_A_PERSISTENT_KEEPALIVE_INTERVAL)
      peer.keepalive = std::chrono::seconds(mnl_attr_get_u16(a));
    if (type == WGPEER_A_RX_BYTES) peer.received_bytes = mnl_attr_get_u64(a);
    if (type == WGPEER_A_TX_BYTES) peer.sent_bytes = mnl_attr_get_u64(a);
    if (type == WGPEER_A_ALLOWEDIPS)
      each_nested(a, [&](const nlattr* prefix) { peer.allowed.push_back(read_prefix(prefix)); });
    if (type == WGPEER_A_LAST_HANDSHAKE_TIME) {
      const auto time = read_struct<__kernel_timespec>(a);
      peer.handshake_age = handshake_age(std::chrono::seconds(time.tv_sec) + Duration(time.tv_nsec), now);
    }
  });
  return peer;
}

// Appends a peer from a dump, or merges it into the last one if it has the same key. A peer whose prefixes do
// not fit one message continues in the next one.
void add_peer(std::vector<TunnelPeerStatus>& peers, TunnelPeerStatus peer) {
  if (!peers.empty() && peers.back().public_key == peer.public_key)
    std::ranges::move(peer.allowed, std::back_inserter(peers.back().allowed));
  else
    peers.push_back(std::move(peer));
}

Result<WireguardState> read_device(const std::string& sandbox, WallTime now) {
  TRY(auto device, DeviceSocket::open(sandbox));
  WireguardState state;
  TRYV(device.get([&](const nlmsghdr* response) {
    each_attribute(response, sizeof(genlmsghdr), [&](const nlattr* a) {
      if (mnl_attr_get_type(a) == WGDEVICE_A_LISTEN_PORT) state.port = mnl_attr_get_u16(a);
      if (mnl_attr_get_type(a) == WGDEVICE_A_PEERS)
        each_nested(a, [&](const nlattr* item) { add_peer(state.peers, read_peer(item, now)); });
    });
  }));
  return state;
}

}  // namespace

Task<bool> KernelWireguard::is_available() {
  // The empty path keeps the thread in the host's namespace.
  return blocking(loop_, [] { return DeviceSocket::open("").has_value(); });
}

Task<Result<>> KernelWireguard::create() {
  return blocking(loop_, [sandbox = sandbox_]() -> Result<> {
    TRY(auto rtnl, Rtnl::open());
    TRYV(netlink::add_wireguard(rtnl, kHostName));
    return move_into_sandbox(kHostName, sandbox);
  });
}

Task<Result<>> KernelWireguard::remove() {
  return blocking(loop_, [sandbox = sandbox_] { return remove_tunnel_interface(kHostName, sandbox); });
}

Task<Result<WireguardState>> KernelWireguard::read() {
  return blocking(loop_, [sandbox = sandbox_, now = loop_.wall_now()] { return read_device(sandbox, now); });
}

Task<Result<>> KernelWireguard::set_private_key(std::string private_key) {
  return blocking(loop_, [sandbox = sandbox_, key = std::move(private_key)]() -> Result<> {
    TRY(auto device, DeviceSocket::open(sandbox));
    return device.set("set the key of",
                      [&](nlmsghdr* message) { return put_key(message, WGDEVICE_A_PRIVATE_KEY, key); });
  });
}

Task<Result<>> KernelWireguard::set_port(uint16_t port) {
  return blocking(loop_, [sandbox = sandbox_, port]() -> Result<> {
    TRY(auto device, DeviceSocket::open(sandbox));
    return device.set("bind", [&](nlmsghdr* message) {
      mnl_attr_put_u16(message, WGDEVICE_A_LISTEN_PORT, port);
      return Result<>{};
    });
  });
}

Task<Result<>> KernelWireguard::edit_peers(TunnelPeerEdits edits) {
  return blocking(loop_, [sandbox = sandbox_, edits = std::move(edits)]() -> Result<> {
    TRY(auto device, DeviceSocket::open(sandbox));
    for (const TunnelPeerEdit& edit : edits) TRYV(apply_edit(device, edit));
    return {};
  });
}

}  // namespace panal
