#include "build/buildkit/server.h"

#include "base/text.h"
#include "base/version.h"
#include "build/buildkit/capabilities.h"
#include "build/buildkit/session/tunnel.h"
#include "build/cache/filter.h"

namespace panal {

namespace {

constexpr Duration kBegin = 3s;            // between a build's calls on different connections
constexpr Duration kMemory = 30s;          // for calls that come when a build has ended
constexpr const char* kOurs = "panal://";  // in front of a reference, where the client expects a source

template <class M>
Task<Result<M>> read_message(IncomingCall& call) {
  CO_TRY(const auto bytes, co_await call.stream.read());
  M out;
  if (!bytes || !out.ParseFromString(*bytes))
    co_return fail(Code::kInvalid, call.method + ": malformed request");
  co_return out;
}

template <class M>
Task<RpcEnd> reply(IncomingCall& call, const M& message) {
  (void)co_await call.stream.write(message.SerializeAsString());
  co_return RpcEnd{};
}

RpcEnd refused(const Error& error) { return {2, to_utf8(error.message), ""}; }

void put_version(kit::Version& out) {
  out.set_package("panal");
  out.set_version(std::string("panal-") + kVersion);
}

// The client hands it to builds that begin with this one's result, byte for byte. It wants two operations, of
// which the second names the first.
kit::Definition definition_of(Layers& layers, const std::string& ref) {
  kit::Op source, end;
  source.mutable_source()->set_identifier(kOurs + ref);
  const std::string first = source.SerializeAsString();
  end.add_inputs()->set_digest(layers.sha256(first));
  const std::string second = end.SerializeAsString();
  kit::Definition out;
  for (const auto& op : {first, second}) {
    out.add_ops(op);
    (*out.mutable_metadata())[layers.sha256(op)] = {};
  }
  return out;
}

}  // namespace

Task<void> Kit::serve(Stream& stream) {
  return parts_.grpc.serve(stream, [this](IncomingCall& call) { return answer(call); });
}

Task<RpcEnd> Kit::answer(IncomingCall& call) {
  using Method = Task<RpcEnd> (Kit::*)(IncomingCall&);
  static const std::map<std::string, Method> kMethods = {
      {"/moby.buildkit.v1.Control/ListWorkers", &Kit::list_workers},
      {"/moby.buildkit.v1.Control/Info", &Kit::info},
      {"/moby.buildkit.v1.Control/Solve", &Kit::solve},
      {"/moby.buildkit.v1.Control/Status", &Kit::status},
      {"/moby.buildkit.v1.Control/Session", &Kit::shared_session},
      {"/moby.buildkit.v1.Control/DiskUsage", &Kit::disk_usage},
      {"/moby.buildkit.v1.Control/Prune", &Kit::prune},
      {"/moby.buildkit.v1.Control/ListenBuildHistory", &Kit::list_history},
      {"/moby.buildkit.v1.Control/UpdateBuildHistory", &Kit::update_history},
      {"/moby.buildkit.v1.frontend.LLBBridge/Ping", &Kit::ping},
      {"/moby.buildkit.v1.frontend.LLBBridge/Solve", &Kit::read_dockerfile},
      {"/moby.buildkit.v1.frontend.LLBBridge/ReadFile", &Kit::read_file},
      {"/moby.buildkit.v1.frontend.LLBBridge/StatFile", &Kit::read_file},
      {"/moby.buildkit.v1.frontend.LLBBridge/Return", &Kit::take_return},
      {"/moby.buildkit.v1.frontend.LLBBridge/Evaluate", &Kit::nothing},
      {"/opentelemetry.proto.collector.trace.v1.TraceService/Export", &Kit::nothing}};
  const auto it = kMethods.find(call.method);
  if (it == kMethods.end()) co_return RpcEnd{12, call.method + " is not supported yet", ""};
  co_return co_await (this->*it->second)(call);
}

// ---- Control

Task<RpcEnd> Kit::list_workers(IncomingCall& call) {
  kit::Workers out;
  kit::Worker& worker = *out.add_records();
  worker.set_id("panal");
  std::string gateways;
  for (const auto& address : parts_.host_gateways()) gateways += (gateways.empty() ? "" : ",") + address;
  (*worker.mutable_labels())["org.mobyproject.buildkit.worker.moby.host-gateway-ip"] = gateways;
  // With this label clients ask for archives, pushes and caches in registries; without it they refuse by
  // themselves.
  (*worker.mutable_labels())["org.mobyproject.buildkit.worker.snapshotter"] = "overlay";
  const ImagePlatform here = host_platform();
  kit::Platform& platform = *worker.add_platforms();
  platform.set_architecture(here.architecture);
  platform.set_os(here.os);
  platform.set_variant(here.variant);
  put_version(*worker.mutable_version());
  co_return co_await reply(call, out);
}

Task<RpcEnd> Kit::info(IncomingCall& call) {
  kit::Info out;
  put_version(*out.mutable_version());
  co_return co_await reply(call, out);
}

Task<RpcEnd> Kit::disk_usage(IncomingCall& call) {
  const auto request = co_await read_message<kit::UsageFilter>(call);
  if (!request) co_return refused(request.error());
  const auto wanted = parse_cache_filter({request->filter().begin(), request->filter().end()});
  if (!wanted) co_return refused(wanted.error());
  kit::Usages out;
  for (const auto& u : co_await cache_.usages()) {
    if (*wanted && !(*wanted)(u)) continue;
    kit::Usage& told = *out.add_records();
    told.set_id(u.id);
    told.set_type(u.type);
    told.set_is_mutable(u.type != "regular");
    told.set_in_use(u.in_use);
    told.set_shared(u.shared);
    told.set_size(u.size_bytes);
    told.set_uses(u.uses);
    told.set_description(to_utf8(u.description));
    if (!u.parent.empty()) told.add_parents(u.parent);
    if (u.created != WallTime{}) *told.mutable_created() = kit_time(u.created);
    if (u.used) *told.mutable_last_used() = kit_time(*u.used);
  }
  co_return co_await reply(call, out);
}

Task<RpcEnd> Kit::prune(IncomingCall& call) {
  const auto request = co_await read_message<kit::PruneRequest>(call);
  if (!request) co_return refused(request.error());
  const auto wanted = parse_cache_filter({request->filter().begin(), request->filter().end()});
  if (!wanted) co_return refused(wanted.error());
  const WallTime until = parts_.loop.wall_now() - Duration(request->keep_nanoseconds());
  const bool young_stay = request->keep_nanoseconds() > 0;
  BuildCache::Prune wish{.all = request->all()};
  if (*wanted || young_stay)
    wish.wanted = [&](const CacheUsage& u) {
      return (!young_stay || (u.used && *u.used <= until)) && (!*wanted || (*wanted)(u));
    };
  wish.reserved_bytes = request->reserved_bytes();
  wish.most_bytes = request->most_bytes();
  wish.least_free_bytes = request->least_free_bytes();
  const auto gone = co_await cache_.prune(std::move(wish));
  if (!gone) co_return refused(gone.error());
  for (const auto& [id, usage] : gone->entries) {
    kit::Usage told;
    told.set_id(usage.id);
    told.set_size(usage.size_bytes);
    if (!co_await call.stream.write(told.SerializeAsString())) break;
  }
  co_return RpcEnd{};
}

// Traces: nobody looks at them here.
Task<RpcEnd> Kit::nothing(IncomingCall& call) {
  (void)co_await call.stream.write("");
  co_return RpcEnd{};
}

// ---- the history

kit::BuildRecord Kit::record_of(const kit::SolveRequest& request) const {
  kit::BuildRecord out;
  out.set_ref(request.ref());
  out.set_frontend("dockerfile.v0");
  *out.mutable_attributes() = request.attributes();
  *out.mutable_exporters() = request.exporters();
  *out.mutable_created() = kit_time(parts_.loop.wall_now());
  return out;
}

static kit::HistoryEvent event_of(const kit::BuildRecord& record) {
  kit::HistoryEvent out;
  out.set_type(record.has_completed() ? kit::HistoryEvent::COMPLETE : kit::HistoryEvent::STARTED);
  *out.mutable_record() = record;
  return out;
}

// The client filters what it is given, too: it gets everything. Without `early_exit` it goes on listening.
Task<RpcEnd> Kit::list_history(IncomingCall& call) {
  const auto request = co_await read_message<kit::HistoryRequest>(call);
  if (!request) co_return refused(request.error());
  const auto halted = std::make_shared<bool>(false);
  call.halt->on_halt(halted.get(), [this, halted] {
    *halted = true;
    history_.changed().notify(parts_.loop);
  });
  std::map<std::string, std::string> told;
  do {
    const auto records = history_.all();
    for (const auto& [ref, record] : records) {
      if ((!request->ref().empty() && ref != request->ref()) ||
          (request->active_only() && record.has_completed()))
        continue;
      const std::string text = event_of(record).SerializeAsString();
      if (std::exchange(told[ref], text) == text) continue;
      if (!co_await call.stream.write(text)) *halted = true;
    }
    for (auto it = told.begin(); it != told.end();) {
      if (records.contains(it->first)) {
        ++it;
        continue;
      }
      kit::HistoryEvent gone;
      gone.set_type(kit::HistoryEvent::DELETED);
      gone.mutable_record()->set_ref(it->first);
      it = told.erase(it);
      if (!co_await call.stream.write(gone.SerializeAsString())) *halted = true;
    }
    if (!request->early_exit() && !*halted) (void)co_await history_.changed().wait(parts_.loop);
  } while (!request->early_exit() && !*halted);
  call.halt->forget(halted.get());
  co_return RpcEnd{};
}

Task<RpcEnd> Kit::update_history(IncomingCall& call) {
  const auto request = co_await read_message<kit::HistoryUpdate>(call);
  if (!request) co_return refused(request.error());
  Result<> done;
  if (request->remove())
    done = co_await history_.remove(request->ref());
  else if (!request->finalize())  // it is whole as soon as the build has ended
    done = co_await history_.pin(request->ref(), request->pinned());
  if (!done) co_return refused(done.error());
  (void)co_await call.stream.write("");
  co_return RpcEnd{};
}

Task<RpcEnd> Kit::show_again(IncomingCall& call, std::string ref) {
  auto told = co_await history_.told(std::move(ref));
  if (!told) co_return refused(told.error());
  for (auto& piece : *told)
    if (!co_await call.stream.write(std::move(piece))) break;
  co_return RpcEnd{};
}

// ---- a build

Kit::SolvePtr Kit::solve_of(const std::string& ref) {
  auto& out = solves_[ref];
  if (!out) {
    out = std::make_shared<KitSolve>(parts_, sessions_, folders_, ref);
    outcomes_[ref] = out->outcome;
  }
  return out;
}

Result<Kit::SolvePtr> Kit::begin(kit::SolveRequest request) {
  const SolvePtr s = solve_of(request.ref());
  if (s->request) return fail(Code::kConflict, "build " + request.ref() + " has already started");
  s->request = std::move(request);
  s->changed.notify(parts_.loop);
  s->record = record_of(*s->request);
  if (!s->request->internal()) history_.begun(s->record);
  return s;
}

// The daemon takes the part that a client plays with LLBBridge.Solve and Return. An empty definition, which
// is how LLB writes `scratch`, has an empty result.
Task<void> Kit::open(SolvePtr s) {
  const kit::SolveRequest& request = *s->request;
  const KitOptions options(request.attributes().begin(), request.attributes().end());
  Result<> opened = check_frontend(request.frontend(), options);
  if (request.frontend().empty()) {
    if (request.definition().ops_size() > 0 || request.exporters_size() > 0)
      opened = fail(unsupported_definition());
  } else if (opened) {
    opened = co_await s->open(options, {});
  }
  kit::Return& returned = s->returned.emplace();
  if (opened) co_return;
  const RpcEnd end = s->failure(opened.error());
  (void)returned.mutable_failure()->ParseFromString(end.details);  // failure() has serialized them
  returned.mutable_failure()->set_code(end.status);
  returned.mutable_failure()->set_message(end.message);
}

Task<RpcEnd> Kit::solve(IncomingCall& call) {
  auto request = co_await read_message<kit::SolveRequest>(call);
  if (!request) co_return refused(request.error());
  const bool has_no_gateway = !request->frontend().empty() || request->has_definition();
  const auto s = begin(std::move(*request));
  if (!s) co_return refused(s.error());
  call.halt->on_halt(this, [s] { (*s)->halt(); });
  if (has_no_gateway) co_await open(*s);
  kit::SolveResponse response;
  const RpcEnd end = co_await complete(*s, response);
  call.halt->forget(this);
  if (end.status != 0) co_return end;
  co_return co_await reply(call, response);
}

Task<RpcEnd> Kit::complete(SolvePtr s, kit::SolveResponse& response) {
  while (!s->returned && !s->halted()) (void)co_await s->changed.wait(parts_.loop);
  RpcEnd end;
  if (s->halted()) {
    end = {1, "context canceled", ""};
  } else if (s->returned->has_failure()) {
    const kit::Failure& f = s->returned->failure();
    end = {2, f.message(), f.SerializeAsString()};
  } else if (s->has_build() && s->answer().empty()) {
    auto done = co_await s->run();
    if (done)
      response = std::move(*done);
    else
      end = s->failure(done.error());
    if (!done) s->outcome->error = done.error();
  }
  co_await s->close();
  co_await s->progress.close();
  if (!s->request->internal()) {
    kit::BuildRecord record = s->record;
    *record.mutable_completed() = kit_time(parts_.loop.wall_now());
    if (end.status != 0) {
      record.mutable_failure()->set_code(end.status);
      record.mutable_failure()->set_message(end.message);
    }
    *record.mutable_exported() = response.exported();
    record.set_total_steps(s->progress.counts.begun);
    record.set_completed_steps(s->progress.counts.completed);
    record.set_cached_steps(s->progress.counts.cached);
    record.set_warnings(s->progress.counts.warnings);
    co_await history_.ended(std::move(record), std::move(s->progress.told));
  }
  parts_.loop.call_after(kMemory, [this, ref = s->request->ref()] {
    solves_.erase(ref);
    std::erase_if(outcomes_, [](const auto& o) { return o.second.expired(); });
  });
  co_return end;
}

Task<RpcEnd> Kit::status(IncomingCall& call) {
  const auto request = co_await read_message<kit::StatusRequest>(call);
  if (!request) co_return refused(request.error());
  if (const auto it = history_.all().find(request->ref());
      it != history_.all().end() && it->second.has_completed())
    co_return co_await show_again(call, request->ref());
  const SolvePtr s = solve_of(request->ref());
  call.halt->on_halt(this, [s] { s->progress.abandon(); });
  while (auto piece = co_await s->progress.next())
    if (!co_await call.stream.write(std::move(*piece))) break;
  call.halt->forget(this);
  if (!s->request) solves_.erase(request->ref());  // nobody has asked for this build
  co_return RpcEnd{};
}

// Several builds of one folder: the client opens a session for all of them inside of a call.
Task<RpcEnd> Kit::shared_session(IncomingCall& call) {
  Tunnel tunnel(call.stream);
  co_await sessions_.run(tunnel, call.header("x-docker-expose-session-uuid"),
                         call.header("x-docker-expose-session-sharedkey"));
  co_return RpcEnd{};
}

// ---- LLBBridge

Task<RpcEnd> Kit::ping(IncomingCall& call) { co_return co_await reply(call, builder_capabilities()); }

Task<Result<Kit::SolvePtr>> Kit::begun(const IncomingCall& call) {
  const std::string ref = call.header("buildkit-controlapi-buildid");
  if (ref.empty()) co_return fail(Code::kInvalid, call.method + ": the request has no build ID");
  const SolvePtr s = solve_of(ref);
  const MonoTime deadline = parts_.loop.now() + kBegin;
  while (!s->request && parts_.loop.now() < deadline)
    (void)co_await s->changed.wait(parts_.loop, deadline - parts_.loop.now());
  if (!s->request) {
    solves_.erase(ref);
    co_return fail(Code::kNotFound, "no such build " + ref.substr(0, 64));
  }
  co_return s;
}

std::map<std::string, std::shared_ptr<KitOutcome>> Kit::inputs_of(const kit::FrontendRequest& request) {
  std::map<std::string, std::shared_ptr<KitOutcome>> out;
  for (const auto& [name, definition] : request.inputs())
    for (const auto& bytes : definition.ops()) {
      kit::Op op;
      if (!op.ParseFromString(bytes) || !op.source().identifier().starts_with(kOurs)) continue;
      const auto it = outcomes_.find(op.source().identifier().substr(std::string(kOurs).size()));
      if (it != outcomes_.end())
        if (auto outcome = it->second.lock()) out[name] = std::move(outcome);
    }
  return out;
}

Task<RpcEnd> Kit::read_dockerfile(IncomingCall& call) {
  const auto request = co_await read_message<kit::FrontendRequest>(call);
  if (!request) co_return refused(request.error());
  const auto s = co_await begun(call);
  if (!s) co_return refused(s.error());
  kit::FrontendResponse out;
  if (request->has_definition()) {
    const auto source = co_await (*s)->fetch_source(request->definition());
    if (!source) co_return refused(source.error());
    out.mutable_result()->mutable_reference()->set_id(*source);
    co_return co_await reply(call, out);
  }
  const KitOptions options(request->options().begin(), request->options().end());
  if (const auto known = check_frontend(request->frontend(), options); !known)
    co_return refused(known.error());
  if ((*s)->has_build())
    co_return refused({Code::kUnsupported, "using more than one Dockerfile in a build is not supported yet"});
  call.halt->on_halt(this, [s] { (*s)->halt(); });
  const auto opened = co_await (*s)->open(options, inputs_of(*request));
  call.halt->forget(this);
  if (!opened) co_return (*s)->failure(opened.error());
  const std::string ref = call.header("buildkit-controlapi-buildid");
  if (!(*s)->answer().empty()) {
    (void)out.mutable_result()->mutable_reference();
    for (const auto& [name, text] : (*s)->answer()) (*out.mutable_result()->mutable_metadata())[name] = text;
    co_return co_await reply(call, out);
  }
  out.mutable_result()->mutable_reference()->set_id(ref);
  *out.mutable_result()->mutable_reference()->mutable_definition() = definition_of(parts_.layers, ref);
  co_return co_await reply(call, out);
}

// ReadFile and StatFile, of a remote source.
Task<RpcEnd> Kit::read_file(IncomingCall& call) {
  const auto request = co_await read_message<kit::FileRequest>(call);
  if (!request) co_return refused(request.error());
  const auto s = co_await begun(call);
  if (!s) co_return refused(s.error());
  const auto content = (*s)->sources.read(request->ref(), request->path());
  if (!content) co_return refused(content.error());
  if (call.method.ends_with("/StatFile")) {
    kit::StatResponse out;
    out.mutable_stat()->set_path(request->path());
    out.mutable_stat()->set_mode(0644);
    out.mutable_stat()->set_size(std::ssize(*content));
    co_return co_await reply(call, out);
  }
  const size_t offset = std::min(static_cast<size_t>(request->range().offset()), content->size());
  const size_t length =
      request->has_range() ? static_cast<size_t>(request->range().length()) : content->size();
  kit::Bytes out;
  out.set_data(content->substr(offset, length));
  co_return co_await reply(call, out);
}

Task<RpcEnd> Kit::take_return(IncomingCall& call) {
  auto returned = co_await read_message<kit::Return>(call);
  if (!returned) co_return refused(returned.error());
  const auto s = co_await begun(call);
  if (!s) co_return refused(s.error());
  (*s)->returned = std::move(*returned);
  (*s)->changed.notify(parts_.loop);
  (void)co_await call.stream.write("");
  co_return RpcEnd{};
}

}  // namespace panal
