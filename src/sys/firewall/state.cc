#include "sys/firewall/state.h"

#include "base/fd.h"
#include "base/json.h"
#include "base/text.h"

namespace panal::firewall {

struct StateFile {
  std::string boot_id;
  FirewallState state;
};

template <class A>
void fields(A& a, StateFile& file) {
  a("BootID", file.boot_id);
  a("Interfaces", file.state.interfaces);
  a("SharedBridges", file.state.shared_bridges);
  a("VXLANPort", file.state.vxlan_port);
  a("TunnelPort", file.state.tunnel_port);
  a("EncryptedPorts", file.state.encrypted_ports);
  a.opt("VRRP", file.state.vrrp);
  a("EnabledIPv4Forwarding", file.state.enabled_ipv4_forwarding);
  a("EnabledIPv6Forwarding", file.state.enabled_ipv6_forwarding);
}

static std::string path_in(const std::string& exec_root) { return exec_root + "/firewall.json"; }

static Result<std::string> read_boot_id() {
  TRY(const std::string text, read_file("/proc/sys/kernel/random/boot_id"));
  return std::string(trim(text));
}

Result<FirewallState> load_state(const std::string& exec_root) {
  if (!exists(path_in(exec_root))) return FirewallState{};
  TRY(const std::string boot_id, read_boot_id());
  TRY(const std::string text, read_file(path_in(exec_root)));
  const auto file = decode_json<StateFile>(text);
  if (!file) return fail(wrap("read " + path_in(exec_root), file.error()));
  return file->boot_id == boot_id ? file->state : FirewallState{};
}

Result<> save_state(const std::string& exec_root, const FirewallState& state) {
  TRY(const std::string boot_id, read_boot_id());
  return write_file_atomic(path_in(exec_root), encode_json(StateFile{boot_id, state}));
}

}  // namespace panal::firewall
