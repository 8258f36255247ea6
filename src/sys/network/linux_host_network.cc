#include "sys/network/linux_host_network.h"

#include <libmnl/libmnl.h>
#include <linux/rtnetlink.h>

#include "base/log.h"
#include "model/swarm_ports.h"
#include "sys/loop/socket_address.h"
#include "sys/netlink/rtnl.h"
#include "sys/network/host_addresses.h"

namespace panal {

Result<std::vector<InterfaceAddress>> LinuxHostNetwork::addresses() { return list_interface_addresses(); }

// Connecting a UDP socket selects the route and sends nothing.
std::string LinuxHostNetwork::source_address(const std::string& destination) {
  const auto remote = SocketAddress::parse({destination, kPeerPort});
  if (!remote) return "";
  const Fd socket(::socket(remote->family(), SOCK_DGRAM | SOCK_CLOEXEC, 0));
  if (!socket || ::connect(socket.get(), remote->get(), remote->size) != 0) return "";
  return SocketAddress::local_end(socket.get()).host_port().host;
}

std::string LinuxHostNetwork::find_vpn_interface(const std::string& local_address) {
  const auto device = find_data_device(local_address);
  return device && device->is_vpn ? device->name : "";
}

Task<Result<std::vector<std::string>>> LinuxHostNetwork::resolve(std::string name) {
  return blocking(loop_, [name = std::move(name)] { return resolve_host(name); }, Lane::kRemote);
}

void LinuxHostNetwork::watch(std::function<void()> on_change) {
  on_change_ = std::move(on_change);
  if (on_change_) subscribe();
}

Result<std::unique_ptr<MulticastSocket>> LinuxHostNetwork::open_multicast(uint16_t port) {
  const auto on_close = [this, port] {
    sockets_.erase(port);
    publish_ports();
  };
  TRY(auto socket, LanSocket::open(loop_, port, on_close));
  sockets_[port] = socket.get();
  publish_ports();
  subscribe();
  return socket;
}

void LinuxHostNetwork::publish_ports() {
  std::set<uint16_t> ports;
  for (const auto& [port, socket] : sockets_) ports.insert(port);
  on_ports_changed_(std::move(ports));
}

// Subscribes once to changes of the host's addresses and IPv4 routes. The routes reveal that an interface has
// come up, because it keeps its IPv4 addresses while it is down.
void LinuxHostNetwork::subscribe() {
  if (notifications_) return;
  auto socket =
      subscribe_to_rtnetlink(RTMGRP_IPV4_IFADDR | RTMGRP_IPV6_IFADDR | RTMGRP_IPV4_ROUTE, "netlink");
  if (!socket) return log::warn("failed to watch the host's addresses", {{"error", socket.error().message}});
  notifications_ = std::make_unique<AsyncFd>(loop_, std::move(*socket));
  scope_.spawn(receive_notifications());
}

// Ignores link-local IPv6 addresses, because the interface of every container gets one.
static bool is_relevant(const nlmsghdr* message) {
  if (message->nlmsg_type != RTM_NEWADDR && message->nlmsg_type != RTM_DELADDR) return true;
  const auto* body = static_cast<const ifaddrmsg*>(mnl_nlmsg_get_payload(message));
  return body->ifa_family != AF_INET6 || body->ifa_scope < RT_SCOPE_LINK;
}

Task<void> LinuxHostNetwork::receive_notifications() {
  while (co_await notifications_->readable() != AsyncFd::Ready::kClosed) {
    if (!drain_notifications(notifications_->get(), is_relevant)) continue;
    for (const auto& [port, socket] : sockets_) socket->on_addresses_changed();
    if (on_change_) on_change_();
  }
}

}  // namespace panal
