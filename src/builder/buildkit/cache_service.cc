#include "builder/buildkit/cache_service.h"

#include "base/text.h"
#include "builder/buildkit/errors.h"
#include "builder/buildkit/messages.h"
#include "builder/buildkit/progress.h"
#include "builder/cache/filter.h"

namespace panal {

Task<RpcStatus> serve_disk_usage(BuildCache& cache, IncomingCall& call) {
  const auto request = co_await read_message<buildkit::UsageFilter>(call);
  if (!request) co_return to_rpc_error(request.error());
  const auto filter = parse_cache_filter({request->filter().begin(), request->filter().end()});
  if (!filter) co_return to_rpc_error(filter.error());
  buildkit::Usages out;
  for (const auto& usage : co_await cache.list_usage()) {
    if (*filter && !(*filter)(usage)) continue;
    buildkit::Usage& record = *out.add_records();
    record.set_id(usage.id);
    record.set_type(usage.type);
    // "regular" is a step image. The other types are directories that later builds modify.
    record.set_is_mutable(usage.type != "regular");
    record.set_in_use(usage.in_use);
    record.set_shared(usage.shared);
    record.set_size(usage.size_bytes);
    record.set_uses(usage.usage_count);
    record.set_description(to_utf8(usage.description));
    if (!usage.parent.empty()) record.add_parents(usage.parent);
    if (usage.created != WallTime{}) *record.mutable_created() = to_proto_time(usage.created);
    if (usage.last_used) *record.mutable_last_used() = to_proto_time(*usage.last_used);
  }
  co_return co_await send_response(call, out);
}

Task<RpcStatus> serve_prune(BuildCache& cache, WallTime now, IncomingCall& call) {
  const auto request = co_await read_message<buildkit::PruneRequest>(call);
  if (!request) co_return to_rpc_error(request.error());
  const auto filter = parse_cache_filter({request->filter().begin(), request->filter().end()});
  if (!filter) co_return to_rpc_error(filter.error());
  // The request's duration is a minimum age: only records that have been unused for that long are pruned.
  const WallTime until = now - Duration(request->keep_nanoseconds());
  const bool has_min_age = request->keep_nanoseconds() > 0;
  BuildCache::PruneOptions options{.all = request->all()};
  if (*filter || has_min_age)
    options.filter = [&](const CacheUsage& usage) {
      return (!has_min_age || (usage.last_used && *usage.last_used <= until)) &&
             (!*filter || (*filter)(usage));
    };
  options.reserved_bytes = request->reserved_bytes();
  options.max_used_bytes = request->most_bytes();
  options.min_free_bytes = request->least_free_bytes();
  const auto pruned = co_await cache.prune(std::move(options));
  if (!pruned) co_return to_rpc_error(pruned.error());
  for (const auto& [id, usage] : pruned->entries) {
    buildkit::Usage record;
    record.set_id(usage.id);
    record.set_size(usage.size_bytes);
    if (!co_await call.stream.write(record.SerializeAsString())) break;
  }
  co_return RpcStatus{};
}

}  // namespace panal
