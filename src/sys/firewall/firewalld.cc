#include "sys/firewall/firewalld.h"

#include <algorithm>

#include "base/log.h"
#include "base/text.h"
#include "sys/nft/attributes.h"
#include "sys/nft/batch.h"
#include "sys/process/spawn.h"

namespace panal::firewall {
namespace {

constexpr Duration kCommandTimeout = 30s;
constexpr Duration kMinBackoff = 1s;
constexpr Duration kMaxBackoff = 60s;

struct ConfigFile {
  const char* path;
  const char* content;
};

// The positive priority puts the swarm's ports after the administrator's rules in each zone.
constexpr ConfigFile kConfigFiles[] = {
    {"/etc/firewalld/zones/panal.xml", R"(<?xml version="1.0" encoding="utf-8"?>
<zone target="ACCEPT">
  <description>Panal's container networks. Panal adds their interfaces at run time.</description>
</zone>
)"},
    {"/etc/firewalld/policies/panal-forwarding.xml", R"(<?xml version="1.0" encoding="utf-8"?>
<policy target="ACCEPT">
  <description>Forwarding to Panal's networks. Panal's own rules drop traffic to unpublished ports.</description>
  <ingress-zone name="ANY"/>
  <egress-zone name="panal"/>
</policy>
)"},
    {"/etc/firewalld/policies/panal-swarm.xml", R"(<?xml version="1.0" encoding="utf-8"?>
<policy target="CONTINUE" priority="1000">
  <description>The ports of Panal's swarm. Panal adds them at run time.</description>
  <ingress-zone name="ANY"/>
  <egress-zone name="HOST"/>
</policy>
)"},
};

// Exit codes of firewall-cmd.
enum ExitCode {
  kAlreadyEnabled = 11,
  kNotEnabled = 12,
  kZoneAlreadySet = 16,
  kUnknownInterface = 17,
  kZoneConflict = 18,  // the administrator has put the interface in another zone
  kInvalidZone = 112,
  kInvalidPolicy = 140,
};

// Returns the handles of firewalld's table and of its forward chain, or zeros if either is missing.
Result<std::pair<uint64_t, uint64_t>> find_instance() {
  const auto is_named = [](const nlmsghdr* h, int type, std::string_view name) {
    const nlattr* a = nft::find_attribute(h, type);
    return a && mnl_attr_get_str(a) == name;
  };
  std::pair<uint64_t, uint64_t> out;
  TRYV(nft::dump(NFNL_SUBSYS_NFTABLES, NFT_MSG_GETTABLE, nft::Family::kInet, [&](const nlmsghdr* h) {
    if (is_named(h, NFTA_TABLE_NAME, "firewalld")) out.first = nft::handle_of(h, NFTA_TABLE_HANDLE);
  }));
  if (out.first == 0) return out;
  TRYV(nft::dump(NFNL_SUBSYS_NFTABLES, NFT_MSG_GETCHAIN, nft::Family::kInet, [&](const nlmsghdr* h) {
    if (is_named(h, NFTA_CHAIN_TABLE, "firewalld") && is_named(h, NFTA_CHAIN_NAME, "filter_FORWARD"))
      out.second = nft::handle_of(h, NFTA_CHAIN_HANDLE);
  }));
  if (out.second == 0) out.first = 0;
  return out;
}

// Writes the files of the zone and the policies. Existing files are kept, because the administrator may have
// edited them.
Result<> write_config() {
  for (const auto& file : kConfigFiles) {
    const std::string path = file.path;
    if (exists(path)) continue;
    TRYV(make_dirs(path.substr(0, path.rfind('/')), 0750));
    TRYV(write_file_atomic(path, file.content, 0644));
  }
  return {};
}

// Deletes the files of the zone and the policies, and their ".old" backups. Returns whether any existed.
Result<bool> remove_config() {
  bool removed = false;
  for (const auto& file : kConfigFiles) {
    for (const std::string& path : {std::string(file.path), std::string(file.path) + ".old"}) {
      if (!exists(path)) continue;
      if (::unlink(path.c_str()) != 0) return fail(sys_error(errno, "remove", path));
      removed = true;
    }
  }
  return removed;
}

// Adds a command that passes `option` for each of `items` that is not in `except`. firewall-cmd takes only
// one kind of change in a command.
void add_command(std::vector<std::vector<std::string>>& commands, const std::string& scope,
                 const std::string& option, const std::set<std::string>& items,
                 const std::set<std::string>& except) {
  std::vector<std::string> arguments{scope};
  for (const auto& item : items)
    if (!except.contains(item)) arguments.push_back(option + "=" + item);
  if (arguments.size() > 1) commands.push_back(std::move(arguments));
}

}  // namespace

// Runs firewall-cmd. A change that was already made, or an interface that belongs to another zone, counts as
// success. Fails with kNotFound if firewalld has not loaded the zone or the policy.
Task<Result<>> Firewalld::run(std::vector<std::string> arguments) {
  arguments.insert(arguments.begin(), "firewall-cmd");
  auto output = co_await run_program(loop_, std::move(arguments), "", kCommandTimeout);
  if (!output) co_return fail(Code::kInternal, output.error().message);
  constexpr int kHarmless[] = {
      0, kAlreadyEnabled, kNotEnabled, kZoneAlreadySet, kUnknownInterface, kZoneConflict};
  if (std::ranges::count(kHarmless, output->status) > 0) co_return Result<>{};
  const bool is_missing = output->status == kInvalidZone || output->status == kInvalidPolicy;
  co_return fail(is_missing ? Code::kNotFound : Code::kInternal,
                 "firewall-cmd: " + std::string(trim(output->err.empty() ? output->out : output->err)));
}

// Adds the runtime settings of `spec` that firewalld may lack, and removes the others that an earlier call
// may have added.
Task<Result<>> Firewalld::apply(Spec spec) {
  std::vector<std::vector<std::string>> commands;
  const auto plan = [&](const std::string& scope, const std::string& noun,
                        std::set<std::string> Spec::* field) {
    const std::set<std::string>& wanted = spec.*field;
    add_command(commands, scope, "--add-" + noun, wanted, applied_.*field);
    add_command(commands, scope, "--remove-" + noun, attempted_.*field, wanted);
    // Until the commands have succeeded, a removal or an addition may or may not have happened.
    std::erase_if(applied_.*field, [&](const std::string& item) { return !wanted.contains(item); });
    (attempted_.*field).insert(wanted.begin(), wanted.end());
  };
  plan("--policy=panal-swarm", "port", &Spec::ports);
  plan("--policy=panal-swarm", "protocol", &Spec::protocols);
  plan("--zone=panal", "interface", &Spec::interfaces);
  for (const auto& arguments : commands) CO_TRYV(co_await run(arguments));
  applied_ = attempted_ = spec;
  co_return Result<>{};
}

Task<Result<bool>> Firewalld::reconcile(Spec spec) {
  // firewalld would take these names as wildcards.
  std::erase_if(spec.interfaces,
                [](const std::string& name) { return name.ends_with('+') || name.contains('*'); });
  CO_TRY(const Instance instance, co_await blocking(loop_, find_instance));
  // A reload or restart of firewalld discards its runtime settings, so all of them must be applied again.
  if (std::exchange(instance_, instance) != instance) {
    applied_ = attempted_ = {};
    error_.reset();
  }
  if (instance.first == 0) co_return false;
  if (error_ && loop_.now() < retry_at_) co_return fail(*error_);

  Result<> done = co_await apply(spec);
  // firewalld lacks the zone or a policy. It loads their files only in a reload, which changes the instance.
  if (!done && done.error().code == Code::kNotFound) {
    log::info("adding the zone panal to firewalld and reloading it");
    applied_ = attempted_ = {};
    const std::vector<std::string> reload{"--reload"};
    done = co_await blocking(loop_, write_config);
    if (done) done = co_await run(reload);
    if (const auto reloaded = co_await blocking(loop_, find_instance)) instance_ = *reloaded;
    if (done) done = co_await apply(spec);
  }
  if (done) {
    error_.reset();
    backoff_ = {};
    co_return true;
  }
  error_ = done.error();
  backoff_ = std::clamp<Duration>(backoff_ * 2, kMinBackoff, kMaxBackoff);
  retry_at_ = loop_.now() + backoff_;
  co_return fail(*error_);
}

// A running firewalld keeps the zone and the policies until it is reloaded.
Task<Result<>> Firewalld::uninstall() {
  CO_TRY(const bool removed, co_await blocking(loop_, remove_config));
  if (!removed) co_return Result<>{};
  CO_TRY(const Instance instance, co_await blocking(loop_, find_instance));
  if (instance.first == 0) co_return Result<>{};
  const std::vector<std::string> reload{"--reload"};
  co_return co_await run(reload);
}

}  // namespace panal::firewall
