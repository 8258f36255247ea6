// Fuzzes the output of iptables-save. The resulting plan may delete only Panal's own rules.
#include "fuzz.h"
#include "sys/firewall/filter_plan.h"
#include "sys/firewall/iptables_text.h"

using namespace panal::firewall;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const FilterTable table = parse_iptables_save(as_text(data, size));
  const auto edits =
      reconcile_filter(table, {.interfaces = {"panal0"}, .tcp_ports = {2377}, .drop_others = true});
  for (const auto& edit : edits) {
    const bool is_own_rule = edit.chain.starts_with("PANAL-") || edit.rule.target.starts_with("PANAL-");
    MUST(edit.kind != FilterEdit::Kind::kDelete || is_own_rule || edit.rule.target == kUserChain);
  }
  (void)format_iptables_restore(edits);
  return 0;
}
