#include "sys/firewall/iptables.h"

#include <fmt/format.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <array>
#include <filesystem>

#include "base/text.h"
#include "sys/firewall/iptables_nft.h"
#include "sys/firewall/iptables_text.h"
#include "sys/process/find_program.h"
#include "sys/process/spawn.h"

namespace panal::firewall {
namespace {

constexpr int kAttempts = 3;  // another program may change the table between the read and the write
constexpr Duration kProgramTimeout = 15s;

enum class Backend { kNft, kLegacy };

std::string command_of(IpVersion version, Backend backend) {
  return std::string(version == IpVersion::k4 ? "iptables" : "ip6tables") +
         (backend == Backend::kNft ? "-nft" : "-legacy");
}

bool is_legacy_installed() { return !find_program("iptables-legacy-restore").empty(); }

bool is_legacy_loaded(IpVersion version) {
  const auto names =
      read_file(version == IpVersion::k4 ? "/proc/net/ip_tables_names" : "/proc/net/ip6_tables_names");
  return names && names->contains("filter\n");
}

// Returns the backend of the host's `iptables` command, judging by the target of its symlink.
Backend default_backend() {
  std::error_code error;
  const std::string program = std::filesystem::canonical(find_program("iptables"), error).filename();
  return program.contains("legacy") && is_legacy_installed() ? Backend::kLegacy : Backend::kNft;
}

Task<Result<std::string>> run_legacy(AsioLoop& loop, std::vector<std::string> argv, std::string input) {
  const std::string name = argv[0];
  CO_TRY(ProgramOutput output,
         co_await run_program(loop, std::move(argv), std::move(input), kProgramTimeout));
  if (output.status != 0) co_return fail(Code::kInternal, name + ": " + std::string(trim(output.err)));
  co_return std::move(output.out);
}

Task<Result<FilterTable>> read_table(AsioLoop& loop, IpVersion version, Backend backend) {
  if (backend == Backend::kNft)
    co_return co_await blocking(loop, [version] { return read_nft_filter(version); });
  std::vector<std::string> argv{command_of(version, backend) + "-save", "-t", "filter"};
  CO_TRY(const std::string text, co_await run_legacy(loop, std::move(argv), ""));
  co_return parse_iptables_save(text);
}

Task<Result<>> apply_edits(AsioLoop& loop, IpVersion version, Backend backend,
                           std::vector<FilterEdit> edits) {
  if (backend == Backend::kNft)
    co_return co_await blocking(loop, [version, edits] { return apply_nft_edits(version, edits); });
  // --noflush keeps the table's other rules. --wait allows another program 10 seconds to release the xtables
  // lock.
  std::vector<std::string> argv{command_of(version, backend) + "-restore", "--noflush", "--wait=10"};
  CO_TRYV(co_await run_legacy(loop, std::move(argv), format_iptables_restore(edits)));
  co_return Result<>{};
}

// Edits one backend's filter table until it matches `spec`, and returns that table. Fails if it still differs
// after kAttempts rounds of edits.
Task<Result<FilterTable>> reconcile_backend(AsioLoop& loop, IpVersion version, Backend backend,
                                            FilterSpec spec) {
  const bool is_default = backend == default_backend();
  spec.drop_others &= is_default;   // other programs add their accept rules only there
  if (backend == Backend::kLegacy)  // iptables would take these names as wildcards
    for (auto* names : {&spec.interfaces, &spec.other_bridges})
      std::erase_if(*names, [](const std::string& name) { return name.ends_with('+'); });
  Error error{Code::kConflict, "another program keeps changing the filter table"};
  for (int attempt = 0;; ++attempt) {
    CO_TRY(FilterTable table, co_await read_table(loop, version, backend));
    // A backend without a filter table drops nothing, so only the default one gets a new table.
    if (table.empty() && !is_default) co_return table;
    auto edits = reconcile_filter(table, spec);
    if (edits.empty()) co_return table;
    if (attempt == kAttempts) co_return fail(error);
    if (auto applied = co_await apply_edits(loop, version, backend, std::move(edits)); !applied)
      error = applied.error();
  }
}

}  // namespace

Task<Result<IptablesState>> reconcile_iptables(AsioLoop& loop, IpVersion version, FilterSpec spec) {
  std::vector<Backend> backends{Backend::kNft};
  // Reading the legacy table creates it, so it is read only if it exists or must get Panal's rules.
  const bool needs_legacy =
      is_legacy_loaded(version) || (spec.enabled && default_backend() == Backend::kLegacy);
  if (needs_legacy && is_legacy_installed()) backends.push_back(Backend::kLegacy);
  Result<IptablesState> out;
  for (const Backend backend : backends) {
    const auto table = co_await reconcile_backend(loop, version, backend, spec);
    if (!table) out = fail(table.error());  // the other backend still gets its rules
    // Only a table that has Panal's forward chain is reported.
    if (!out || !table->contains(kForwardChain)) continue;
    // A backend has the same name in the status for both IP versions.
    out->backends.push_back(command_of(IpVersion::k4, backend));
    if (const size_t position = blocking_rule(*table))
      out->blocking_rules.push_back(fmt::format("{} -D FORWARD {}", command_of(version, backend), position));
  }
  co_return out;
}

std::optional<std::string> legacy_fingerprint() {
  if (!is_legacy_installed()) return std::nullopt;
  constexpr int kGetInfo = 64;  // IPT_SO_GET_INFO and IP6T_SO_GET_INFO; their headers do not compile as C++
  std::string out;
  for (const IpVersion version : {IpVersion::k4, IpVersion::k6}) {
    if (!is_legacy_loaded(version)) continue;  // the request would create the table
    const bool is_ipv4 = version == IpVersion::k4;
    const Fd socket(::socket(is_ipv4 ? AF_INET : AF_INET6, SOCK_RAW | SOCK_CLOEXEC, IPPROTO_RAW));
    std::array<char, 84> info{"filter"};  // struct ipt_getinfo: the name, the chains' offsets and the size
    socklen_t size = info.size();
    if (::getsockopt(socket.get(), is_ipv4 ? SOL_IP : SOL_IPV6, kGetInfo, info.data(), &size) == 0)
      out.append(info.data(), info.size());
  }
  return out;
}

}  // namespace panal::firewall
