#include "cli/options/resources.h"

#include "base/go_number.h"
#include "base/time.h"
#include "cli/command/parse.h"

namespace panal::cli {

int64_t flag_bytes(const std::string& text) { return text == "-1" ? -1 : parse_bytes(text).value_or(0); }
int64_t flag_nanoseconds(const std::string& text) {
  return parse_duration(text).value_or(Duration{}).count();
}

Result<Json> parse_restart_policy(const std::string& text) {
  const size_t colon = text.find(':');
  JsonObject out{{"Name", text.substr(0, colon)}, {"MaximumRetryCount", 0}};
  if (text.empty()) out["Name"] = "no";
  // The retry count is optional, also after a trailing colon.
  if (colon == text.npos || (colon > 0 && colon + 1 == text.size())) return Json(out);
  if (colon == 0)
    return fail(Code::kInvalid, "invalid restart policy format: no policy provided before colon");
  const auto count = parse_go_decimal(text.substr(colon + 1));
  if (!count)
    return fail(Code::kInvalid, "invalid restart policy format: maximum retry count must be an integer");
  out["MaximumRetryCount"] = *count;
  return Json(out);
}

Result<> add_resources(const Args& args, JsonObject& host) {
  constexpr std::pair<const char*, const char*> kIntegerFlags[] = {
      {"blkio-weight", "BlkioWeight"},
      {"cpu-period", "CpuPeriod"},
      {"cpu-quota", "CpuQuota"},
      {"cpu-rt-period", "CpuRealtimePeriod"},
      {"cpu-rt-runtime", "CpuRealtimeRuntime"},
      {"cpu-shares", "CpuShares"},
      {"pids-limit", "PidsLimit"},
  };
  for (const auto& [flag, key] : kIntegerFlags)
    if (args.has(flag)) host[key] = args.get_int(flag);
  for (const auto& [flag, key] : {std::pair{"cpuset-cpus", "CpusetCpus"}, {"cpuset-mems", "CpusetMems"}})
    if (args.has(flag)) host[key] = args.get(flag);
  for (const auto& [flag, key] : {std::pair{"memory", "Memory"},
                                  {"memory-reservation", "MemoryReservation"},
                                  {"memory-swap", "MemorySwap"},
                                  {"kernel-memory", "KernelMemory"}})
    if (args.has(flag)) host[key] = flag_bytes(args.get(flag));
  if (args.has("cpus")) host["NanoCpus"] = parse_cpus(args.get("cpus")).value_or(0);
  return {};
}

}  // namespace panal::cli
