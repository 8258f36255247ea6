#include "lab/site_commands.h"

#include <fmt/format.h>

#include "base/text.h"
#include "cli/format/table.h"

namespace panal {

// The help in command.cc describes these flags.
static constexpr cli::Flag kSiteAddFlags[] = {{"nat", 0, cli::FlagType::kString, "", "plain"},
                                              {"mtu", 0, cli::FlagType::kInt, "", "1500"},
                                              {"no-fragments", 0, cli::FlagType::kBool, ""},
                                              {"no-udp", 0, cli::FlagType::kBool, ""}};

Result<int> add_lab_site(const LabCommandContext& ctx) {
  TRY(const auto args, parse_lab_flags(ctx.argv, kSiteAddFlags));
  if (args.positional.size() != 1)
    return report_lab_usage(
        "usage: panal lab site add NAME [--nat plain|random] [--mtu N] [--no-fragments] [--no-udp]");
  TRY(const NatKind nat, parse_nat(args.get("nat")));
  const int64_t mtu = args.get_int("mtu");
  if (mtu < LabSite::kMinMtu || mtu > LabSite::kMaxMtu)
    return fail(Code::kInvalid, fmt::format("invalid MTU {}: must be from {} to {}", mtu, LabSite::kMinMtu,
                                            LabSite::kMaxMtu));
  TRYV(ctx.lab.add_site({.name = args.positional[0],
                         .nat = nat,
                         .mtu = static_cast<int>(mtu),
                         .drops_fragments = args.get_bool("no-fragments"),
                         .drops_udp = args.get_bool("no-udp")}));
  std::puts(args.positional[0].c_str());
  return 0;
}

static std::string list_or_dash(const std::vector<std::string>& items) {
  return items.empty() ? "-" : join(items, ",");
}

Result<int> list_lab_sites(const LabCommandContext& ctx) {
  if (!ctx.argv.empty()) return report_lab_usage("usage: panal lab site ls");
  cli::TableRows rows = {{"SITE", "SUBNET", "NAT", "PUBLIC ADDRESS", "MTU", "DROPS", "NODES"}};
  for (const LabSite& site : ctx.state.sites()) {
    std::vector<std::string> drops;
    if (site.drops_fragments) drops.emplace_back("fragments");
    if (site.drops_udp) drops.emplace_back("udp");
    rows.push_back({site.name, site_subnet(site), nat_name(site.nat),
                    site.has_router() ? router_public_address(site) : "-", std::to_string(site.mtu),
                    list_or_dash(drops), list_or_dash(ctx.state.node_names_at(site))});
  }
  std::fputs(cli::format_table(rows).c_str(), stdout);
  return 0;
}

Result<int> remove_lab_site(const LabCommandContext& ctx) {
  if (ctx.argv.size() != 1) return report_lab_usage("usage: panal lab site rm SITE");
  TRYV(ctx.lab.remove_site(ctx.argv[0]));
  return 0;
}

Result<int> move_lab_node(const LabCommandContext& ctx) {
  if (ctx.argv.size() != 2) return report_lab_usage("usage: panal lab move NODE SITE");
  TRYV(ctx.lab.move(ctx.argv[0], ctx.argv[1]));
  return 0;
}

}  // namespace panal
