#include "builder/buildkit/server.h"

#include "base/text.h"
#include "base/version.h"
#include "builder/buildkit/cache_service.h"
#include "builder/buildkit/errors.h"
#include "builder/buildkit/messages.h"
#include "engine/images/emulation.h"

namespace panal {

namespace {

// The calls of one build use different connections and may arrive out of order.
constexpr Duration kSolveStartTimeout = 3s;
constexpr Duration kSolveRetention = 30s;  // A finished solve is kept this long for calls that arrive late.
// Prefixes a build reference where the client expects an LLB source.
constexpr const char* kResultScheme = "panal://";

void set_builder_version(buildkit::Version& out) {
  out.set_package("panal");
  out.set_version(std::string("panal-") + kVersion);
}

// Returns a placeholder LLB definition for a build's result. The client passes it unchanged to builds that
// use the result as an input. It requires two operations, of which the second refers to the first.
buildkit::Definition make_result_definition(LayerStore& layers, const std::string& ref) {
  buildkit::Op source, terminal;
  source.mutable_source()->set_identifier(kResultScheme + ref);
  const std::string first = source.SerializeAsString();
  terminal.add_inputs()->set_digest(layers.sha256(first));
  const std::string second = terminal.SerializeAsString();
  buildkit::Definition out;
  for (const auto& op : {first, second}) {
    out.add_ops(op);
    (*out.mutable_metadata())[layers.sha256(op)] = {};
  }
  return out;
}

// Handles LLBBridge.Ping, whose response announces the builder's features.
Task<RpcStatus> send_capabilities(IncomingCall& call) {
  buildkit::Pong out;
  const auto enable = [](buildkit::Capability& capability, const char* name) {
    capability.set_id(name);
    capability.set_enabled(true);
  };
  for (const char* name : {"return", "proto.refarray", "reference.output", "gateway.evaluate",
                           "gateway.solve.metadata", "frontend.inputs", "readfile", "statfile"})
    enable(*out.add_frontend(), name);
  // Clients check these before they send several outputs or the definition of a remote source. They skip
  // caches of the types gha and s3 because those are missing here.
  for (const char* name :
       {"exporter.multiple", "constraints", "platform", "meta.description", "meta.exportcache",
        "meta.ignorecache", "file.base", "source.http", "source.git", "source.git.checksum",
        "source.git.fullurl", "source.git.httpauth", "source.git.keepgitdir", "source.git.knownsshhosts",
        "source.git.mountsshsock", "source.git.skipsubmodules", "source.git.subdir"})
    enable(*out.add_definitions(), name);
  co_return co_await send_response(call, out);
}

Task<RpcStatus> reject_without_admin(IncomingCall& call) {
  constexpr int kPermissionDeniedCode = 7;
  co_return RpcStatus{kPermissionDeniedCode, "access denied: only the role admin permits " + call.method, ""};
}

Task<RpcStatus> reject_unknown_method(IncomingCall& call) {
  constexpr int kUnimplementedCode = 12;
  co_return RpcStatus{kUnimplementedCode, call.method + " is not supported yet", ""};
}

}  // namespace

Task<void> BuildKitServer::serve(Stream& stream, Policy policy) {
  return deps_.grpc.serve(stream, [this, policy](IncomingCall& call) { return dispatch_call(call, policy); });
}

Task<RpcStatus> BuildKitServer::dispatch_call(IncomingCall& call, Policy policy) {
  const auto is_control = [&call](const char* name) {
    return call.method == std::string("/moby.buildkit.v1.Control/") + name;
  };
  if (is_control("ListWorkers")) return list_workers(call);
  if (is_control("Info")) return get_info(call);
  if (is_control("Solve")) return handle_solve(call, policy);
  if (is_control("Status")) return stream_status(call, policy);
  if (is_control("Session")) return sessions_.run_tunneled(call);
  if (policy && call.method.starts_with("/moby.buildkit.v1.Control/")) return reject_without_admin(call);
  if (is_control("DiskUsage")) return serve_disk_usage(cache_, call);
  if (is_control("Prune")) return serve_prune(cache_, deps_.loop.wall_now(), call);
  if (is_control("ListenBuildHistory")) return serve_list_history(deps_.loop, history_, call);
  if (is_control("UpdateBuildHistory")) return serve_update_history(history_, call);

  const auto is_bridge = [&call](const char* name) {
    return call.method == std::string("/moby.buildkit.v1.frontend.LLBBridge/") + name;
  };
  if (is_bridge("Ping")) return send_capabilities(call);
  if (is_bridge("Solve")) return solve_frontend(call, policy);
  if (is_bridge("ReadFile") || is_bridge("StatFile")) return read_file(call, policy);
  if (is_bridge("Return")) return handle_return(call, policy);
  // Control.Solve evaluates every result anyway, and traces are discarded.
  if (is_bridge("Evaluate") || call.method == "/opentelemetry.proto.collector.trace.v1.TraceService/Export")
    return send_empty_response(call);
  return reject_unknown_method(call);
}

// ---- Control

Task<RpcStatus> BuildKitServer::list_workers(IncomingCall& call) {
  buildkit::Workers out;
  buildkit::Worker& worker = *out.add_records();
  worker.set_id("panal");
  std::string gateways;
  for (const auto& address : deps_.host_gateways()) gateways += (gateways.empty() ? "" : ",") + address;
  (*worker.mutable_labels())["org.mobyproject.buildkit.worker.moby.host-gateway-ip"] = gateways;
  // Without this label, clients refuse archive outputs, pushes and registry caches before they contact the
  // builder.
  (*worker.mutable_labels())["org.mobyproject.buildkit.worker.snapshotter"] = "overlay";
  std::vector<ImagePlatform> platforms = emulated_platforms();
  platforms.insert(platforms.begin(), host_platform());  // Clients take the first one as the default.
  for (const ImagePlatform& supported : platforms) {
    buildkit::Platform& platform = *worker.add_platforms();
    platform.set_architecture(supported.architecture);
    platform.set_os(supported.os);
    platform.set_variant(supported.variant);
  }
  set_builder_version(*worker.mutable_version());
  co_return co_await send_response(call, out);
}

Task<RpcStatus> BuildKitServer::get_info(IncomingCall& call) {
  buildkit::Info out;
  set_builder_version(*out.mutable_version());
  co_return co_await send_response(call, out);
}

// ---- Solves

buildkit::BuildRecord BuildKitServer::make_history_record(const buildkit::SolveRequest& request) const {
  buildkit::BuildRecord out;
  out.set_ref(request.ref());
  out.set_frontend("dockerfile.v0");
  *out.mutable_attributes() = request.attributes();
  *out.mutable_exporters() = request.exporters();
  *out.mutable_created() = to_proto_time(deps_.loop.wall_now());
  return out;
}

std::string BuildKitServer::own_ref(const Policy& policy, const std::string& ref) const {
  // The result has the length of the references that clients choose, and follows "sha256:".
  return policy ? deps_.layers.sha256(scoped_key(policy.get(), ref)).substr(7, 25) : ref;
}

BuildKitServer::SolvePtr BuildKitServer::find_or_create_solve(const std::string& ref) {
  auto& out = solves_[ref];
  if (!out) {
    out = std::make_shared<BuildKitSolve>(deps_, sessions_, contexts_, ref);
    outcomes_[ref] = out->outcome;
  }
  return out;
}

Result<BuildKitServer::SolvePtr> BuildKitServer::register_solve(buildkit::SolveRequest request,
                                                                Policy policy) {
  SolvePtr solve = find_or_create_solve(request.ref());
  if (solve->request) return fail(Code::kConflict, "build " + request.ref() + " has already started");
  solve->request = std::move(request);
  solve->defaults.policy = std::move(policy);
  solve->changed.notify(deps_.loop);
  solve->record = make_history_record(*solve->request);
  // The client marks a solve as internal to keep it out of the build history.
  if (!solve->request->internal()) history_.record_started(solve->record);
  return solve;
}

// The daemon performs the steps that a client would request with LLBBridge.Solve and Return. A request
// without a frontend is accepted only with an empty definition, which is how LLB represents `scratch`, and
// without exporters. Its result is empty.
Task<void> BuildKitServer::open_solve(SolvePtr solve) {
  const buildkit::SolveRequest& request = *solve->request;
  const FrontendOptions options(request.attributes().begin(), request.attributes().end());
  Result<> opened = check_frontend(request.frontend(), options);
  if (request.frontend().empty()) {
    if (request.definition().ops_size() > 0 || request.exporters_size() > 0)
      opened = fail(unsupported_definition());
  } else if (opened) {
    opened = co_await solve->open(options, {});
  }
  // Setting `returned` lets complete_solve() continue. It carries any failure, as a client's Return would.
  buildkit::Return& returned = solve->returned.emplace();
  if (opened) co_return;
  const RpcStatus status = solve->to_rpc_status(opened.error());
  (void)returned.mutable_failure()->ParseFromString(status.details);  // to_rpc_status() has serialized them
  returned.mutable_failure()->set_code(status.status);
  returned.mutable_failure()->set_message(status.message);
}

// Handles Control.Solve, which lasts for the whole build.
Task<RpcStatus> BuildKitServer::handle_solve(IncomingCall& call, Policy policy) {
  auto request = co_await read_message<buildkit::SolveRequest>(call);
  if (!request) co_return to_rpc_error(request.error());
  // A request that names its frontend or has a definition is complete: no LLBBridge calls follow.
  const bool is_complete_request = !request->frontend().empty() || request->has_definition();
  request->set_ref(own_ref(policy, request->ref()));
  const auto solve = register_solve(std::move(*request), policy);
  if (!solve) co_return to_rpc_error(solve.error());
  call.cancel->on_cancel(this, [solve] { (*solve)->cancel(); });
  if (is_complete_request) co_await open_solve(*solve);
  buildkit::SolveResponse response;
  const RpcStatus status = co_await complete_solve(*solve, response);
  call.cancel->remove_callback(this);
  if (status.status != 0) co_return status;
  co_return co_await send_response(call, response);
}

Task<RpcStatus> BuildKitServer::complete_solve(SolvePtr solve, buildkit::SolveResponse& response) {
  // The build starts when the client calls LLBBridge.Return, or when open_solve() has done so in its place.
  while (!solve->returned && !solve->is_cancelled()) (void)co_await solve->changed.wait(deps_.loop);
  RpcStatus status;
  if (solve->is_cancelled()) {
    status = cancelled_rpc_status();
  } else if (solve->returned->has_failure()) {
    const buildkit::Failure& failure = solve->returned->failure();
    status = {kBuildKitErrorCode, failure.message(), failure.SerializeAsString()};
  } else if (solve->has_build() && solve->subrequest_result().empty()) {
    // Steps run only if a Dockerfile was opened for a real build. A subrequest such as --check has none.
    auto result = co_await solve->run();
    if (result)
      response = std::move(*result);
    else
      status = solve->to_rpc_status(result.error());
    if (!result) solve->outcome->error = result.error();
  }
  co_await solve->close();
  // The Status stream must end before Control.Solve returns, or buildx reports a failure.
  co_await solve->progress.close();
  if (!solve->request->internal()) {
    buildkit::BuildRecord record = solve->record;
    *record.mutable_completed() = to_proto_time(deps_.loop.wall_now());
    if (status.status != 0) {
      record.mutable_failure()->set_code(status.status);
      record.mutable_failure()->set_message(status.message);
    }
    *record.mutable_exported() = response.exported();
    record.set_total_steps(solve->progress.counts.started);
    record.set_completed_steps(solve->progress.counts.completed);
    record.set_cached_steps(solve->progress.counts.cached);
    record.set_warnings(solve->progress.counts.warnings);
    co_await history_.record_finished(std::move(record), std::move(solve->progress.recorded));
  }
  // An outcome outlives its solve as long as another build holds it as an input.
  deps_.loop.call_after(kSolveRetention, [this, ref = solve->request->ref()] {
    solves_.erase(ref);
    std::erase_if(outcomes_, [](const auto& entry) { return entry.second.expired(); });
  });
  co_return status;
}

// Handles Control.Status. It streams the progress of a running build, or replays that of a finished one.
Task<RpcStatus> BuildKitServer::stream_status(IncomingCall& call, Policy policy) {
  auto request = co_await read_message<buildkit::StatusRequest>(call);
  if (!request) co_return to_rpc_error(request.error());
  request->set_ref(own_ref(policy, request->ref()));
  if (const auto it = history_.records().find(request->ref());
      it != history_.records().end() && it->second.has_completed())
    co_return co_await replay_build_status(history_, call, request->ref());
  // This call may arrive before Control.Solve.
  const SolvePtr solve = find_or_create_solve(request->ref());
  call.cancel->on_cancel(this, [solve] { solve->progress.abandon(); });
  while (auto chunk = co_await solve->progress.next())
    if (!co_await call.stream.write(std::move(*chunk))) break;
  call.cancel->remove_callback(this);
  if (!solve->request) solves_.erase(request->ref());  // Control.Solve never arrived
  co_return RpcStatus{};
}

// ---- LLBBridge

Task<Result<BuildKitServer::SolvePtr>> BuildKitServer::wait_for_solve(const IncomingCall& call,
                                                                      Policy policy) {
  const std::string build_id = call.header("buildkit-controlapi-buildid");
  if (build_id.empty()) co_return fail(Code::kInvalid, call.method + ": the request has no build ID");
  const std::string ref = own_ref(policy, build_id);
  const SolvePtr solve = find_or_create_solve(ref);
  co_await solve->changed.wait_until(
      deps_.loop, [&] { return solve->request.has_value(); }, kSolveStartTimeout);
  // Control.Solve has not arrived, so the entry that this call has created is dropped again.
  if (!solve->request) {
    solves_.erase(ref);
    co_return fail(Code::kNotFound, "no such build " + ref.substr(0, 64));
  }
  co_return solve;
}

// Maps each input that is a placeholder from make_result_definition() to the outcome of that build.
SolveInputs BuildKitServer::resolve_inputs(const buildkit::FrontendRequest& request) {
  SolveInputs out;
  for (const auto& [name, definition] : request.inputs())
    for (const auto& bytes : definition.ops()) {
      buildkit::Op op;
      if (!op.ParseFromString(bytes) || !op.source().identifier().starts_with(kResultScheme)) continue;
      const auto it = outcomes_.find(op.source().identifier().substr(std::string(kResultScheme).size()));
      if (it != outcomes_.end())
        if (auto outcome = it->second.lock()) out[name] = std::move(outcome);
    }
  return out;
}

// Handles LLBBridge.Solve. It downloads a remote source, or loads and parses the Dockerfile, but runs no
// step.
Task<RpcStatus> BuildKitServer::solve_frontend(IncomingCall& call, Policy policy) {
  const auto request = co_await read_message<buildkit::FrontendRequest>(call);
  if (!request) co_return to_rpc_error(request.error());
  const auto solve = co_await wait_for_solve(call, policy);
  if (!solve) co_return to_rpc_error(solve.error());
  buildkit::FrontendResponse out;
  // A definition describes a remote source, such as a Dockerfile URL, that the client then reads with
  // ReadFile.
  if (request->has_definition()) {
    const auto source = co_await (*solve)->fetch_source(request->definition());
    if (!source) co_return to_rpc_error(source.error());
    out.mutable_result()->mutable_reference()->set_id(*source);
    co_return co_await send_response(call, out);
  }
  const FrontendOptions options(request->options().begin(), request->options().end());
  if (const auto supported = check_frontend(request->frontend(), options); !supported)
    co_return to_rpc_error(supported.error());
  if ((*solve)->has_build())
    co_return to_rpc_error(
        {Code::kUnsupported, "using more than one Dockerfile in a build is not supported yet"});
  call.cancel->on_cancel(this, [solve] { (*solve)->cancel(); });
  const auto opened = co_await (*solve)->open(options, resolve_inputs(*request));
  call.cancel->remove_callback(this);
  if (!opened) co_return (*solve)->to_rpc_status(opened.error());
  const std::string& ref = (*solve)->request->ref();
  // A subrequest, such as --check, builds nothing. Its result is an empty reference with metadata.
  if (!(*solve)->subrequest_result().empty()) {
    (void)out.mutable_result()->mutable_reference();
    for (const auto& [name, text] : (*solve)->subrequest_result())
      (*out.mutable_result()->mutable_metadata())[name] = text;
    co_return co_await send_response(call, out);
  }
  // Nothing is built yet. The reference stands for the future result, and the build starts at Return.
  out.mutable_result()->mutable_reference()->set_id(ref);
  *out.mutable_result()->mutable_reference()->mutable_definition() =
      make_result_definition(deps_.layers, ref);
  co_return co_await send_response(call, out);
}

// Handles ReadFile and StatFile on a remote source.
Task<RpcStatus> BuildKitServer::read_file(IncomingCall& call, Policy policy) {
  const auto request = co_await read_message<buildkit::FileRequest>(call);
  if (!request) co_return to_rpc_error(request.error());
  const auto solve = co_await wait_for_solve(call, policy);
  if (!solve) co_return to_rpc_error(solve.error());
  const auto content = (*solve)->sources.read(request->ref(), request->path());
  if (!content) co_return to_rpc_error(content.error());
  if (call.method.ends_with("/StatFile")) {
    buildkit::StatResponse out;
    out.mutable_stat()->set_path(request->path());
    out.mutable_stat()->set_mode(0644);
    out.mutable_stat()->set_size(std::ssize(*content));
    co_return co_await send_response(call, out);
  }
  const size_t offset = std::min(static_cast<size_t>(request->range().offset()), content->size());
  const size_t length =
      request->has_range() ? static_cast<size_t>(request->range().length()) : content->size();
  buildkit::Bytes out;
  out.set_data(content->substr(offset, length));
  co_return co_await send_response(call, out);
}

// Handles LLBBridge.Return, which lets the waiting complete_solve() run the build or report the client's
// failure.
Task<RpcStatus> BuildKitServer::handle_return(IncomingCall& call, Policy policy) {
  auto returned = co_await read_message<buildkit::Return>(call);
  if (!returned) co_return to_rpc_error(returned.error());
  const auto solve = co_await wait_for_solve(call, policy);
  if (!solve) co_return to_rpc_error(solve.error());
  (*solve)->returned = std::move(*returned);
  (*solve)->changed.notify(deps_.loop);
  co_return co_await send_empty_response(call);
}

}  // namespace panal
