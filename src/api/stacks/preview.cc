#include "api/stacks/preview.h"

#include "access/object_policy.h"
#include "api/body.h"
#include "api/cluster/secret_request.h"
#include "api/cluster/service_writes.h"
#include "api/networks/network_request.h"
#include "api/stacks/plan_view.h"
#include "swarm/control/lookup.h"
#include "swarm/control/networks.h"
#include "swarm/control/services.h"
#include "swarm/stacks/deployment.h"
#include "swarm/stacks/steps.h"
#include "swarm/volumes/mounts.h"

namespace panal::stacks {

namespace {

constexpr size_t kMaxPreviewBytes = 64 << 20;

class StackPreview {
 public:
  StackPreview(SwarmWriter& writer, const std::string& stack, StepExecutor executor)
      : writer_(writer), stack_(stack), executor_(executor) {}

  Task<Result<JsonObject>> run(const RequestedStep& step) {
    if (step.kind == Kind::kService) return try_service(step);
    return step.kind == Kind::kNetwork ? try_network(step) : try_secret(step);
  }

 private:
  const Store& real_store() const { return writer_.manager().store(); }

  JsonArray changed_volumes(const Service& service) const {
    JsonArray volumes;
    for (const std::string& name : cluster_volume_names(writer_.store(), service.spec.task)) {
      const ClusterVolume* before = real_store().volume_by_name(name);
      const ClusterVolume* after = writer_.store().volume_by_name(name);
      if (before && after && before->driver_options != after->driver_options)
        volumes.push_back(JsonObject{{"Name", name},
                                     {"Before", to_json(before->driver_options)},
                                     {"After", to_json(after->driver_options)}});
    }
    return volumes;
  }

  Task<Result<JsonObject>> try_service(const RequestedStep& step) {
    if (!step.id.empty()) CO_TRYV(writer_.find_service(step.id));
    if (step.spec.is_null()) {
      CO_TRYV(co_await writer_.propose(control::remove_service, step.id));
      co_return JsonObject{};
    }
    // The client cannot know the IDs of new secrets and configs, or of their new content.
    const auto complete = [this](ServiceSpec& spec) {
      refer_to_current_versions(writer_.store(), spec.task.container);
    };
    ServiceWrite written;
    if (step.id.empty()) {
      CO_TRY(written, co_await write_new_service(writer_, step.registry_auth, step.spec, complete));
    } else {
      CO_TRY(const Service* current, writer_.find_service(step.id));
      CO_TRY(const std::string auth, normalize_registry_auth(step.registry_auth));
      const control::ServiceUpdate update{.version = current->meta.version,
                                          .spec = ServiceSpec(),
                                          .registry_auth = auth,
                                          .is_deployment = true};
      CO_TRY(written, co_await write_service_update(writer_, step.id, update, step.spec, complete));
    }
    JsonObject out = service_change_json(real_store(), written.id, writer_.store().service(written.id));
    out["After"] = stack_spec_view(writer_.store(), writer_.store().service(written.id)->spec);
    out["Volumes"] = changed_volumes(*writer_.store().service(written.id));
    out["Warnings"] = json_array(written.warnings);
    co_return out;
  }

  Task<Result<JsonObject>> try_network(const RequestedStep& step) {
    CO_TRY(const auto warnings, co_await write_network_step(writer_, step));
    co_return warnings.empty() ? JsonObject{} : JsonObject{{"Warnings", json_array(warnings)}};
  }

  // "Services" has those that new content would update, which need not be in the Compose file.
  Task<Result<JsonObject>> try_secret(const RequestedStep& step) {
    if (step.kind != Kind::kSecret && step.kind != Kind::kConfig)
      co_return fail(Code::kInvalid, "a deployment cannot change a " + std::string(name_of(step.kind)));
    CO_TRY(const SecretRequest request, from_json<SecretRequest>(step.spec));
    if (step.id.empty()) {
      CO_TRYV(access::check_new_name(writer_.rights(), name_of(step.kind), request.spec.name,
                                     request.spec.labels));
      CO_TRYV(co_await writer_.propose(control::create_secret, step.kind, request.spec));
      co_return JsonObject{};
    }
    CO_TRY(const SecretObject* current, writer_.find_secret(step.kind, step.id));
    const control::SecretUpdate update{current->meta.version, request.spec};
    const bool has_new_labels = current->labels != request.spec.labels;
    if (current->name != request.spec.name)
      co_return control::invalid_argument("only updates to Labels are allowed");
    const auto build = [&](const Context& context) {
      return executor_ == StepExecutor::kLeader ? deploy_secret(context, stack_, step.kind, request.spec)
                                                : control::update_secret(context, step.kind, step.id, update);
    };
    CO_TRY(const Command command, co_await writer_.propose(build));
    JsonArray services;
    for (const Change& change : command.changes)
      if (change.kind == Kind::kService)
        services.push_back(service_change_json(real_store(), change.id, &std::get<Service>(*change.object)));
    co_return JsonObject{
        {"NewContent", command.changes.size() > 1}, {"NewLabels", has_new_labels}, {"Services", services}};
  }

  SwarmWriter& writer_;
  const std::string& stack_;
  const StepExecutor executor_;
};

}  // namespace

Result<> check_step_count(size_t count) {
  if (count <= kMaxDeploymentSteps) return {};
  return fail(Code::kTooLarge,
              "a deployment can have at most " + std::to_string(kMaxDeploymentSteps) + " steps");
}

void inherit_registry_auth(const HttpRequest& request, std::vector<RequestedStep>& steps) {
  for (RequestedStep& step : steps)
    if (step.registry_auth.empty()) step.registry_auth = request.header("x-registry-auth");
}

Task<Result<std::vector<std::string>>> write_network_step(SwarmWriter& writer, const RequestedStep& step) {
  CO_TRY(NetworkCreateOptions options,
         parse_network_request(writer.deps(), writer.api_minor_version(), step.spec));
  CO_TRYV(access::check_new_network(writer.rights(), options.network));
  if (!is_cluster_network(options)) co_return options.warnings;
  CO_TRY(const ClusterNetwork network, control::new_network(writer.context(), std::move(options.network)));
  CO_TRYV(co_await writer.propose(control::create_network, network));
  co_return options.warnings;
}

Task<Result<JsonObject>> try_step(SwarmWriter& writer, const std::string& stack, const RequestedStep& step,
                                  StepExecutor executor) {
  co_await writer.deps().loop.yield();
  StackPreview preview(writer, stack, executor);
  co_return co_await preview.run(step);
}

JsonObject step_result_json(const Result<JsonObject>& result) {
  return result ? *result
                : JsonObject{{"Error", result.error().message}, {"Status", http_status(result.error().code)}};
}

Task<Result<>> handle_stack_preview(ApiDeps& deps, Call& call) {
  call.is_audited = false;
  deps.deployments->on_other_command(call.user_name(), call.arg());
  CO_TRY(const std::string body, co_await call.http.body(kMaxPreviewBytes));
  CO_TRY(auto steps, decode_json<std::vector<RequestedStep>>(body));
  CO_TRYV(check_step_count(steps.size()));
  inherit_registry_auth(call.request(), steps);
  CO_TRY(const SwarmWriter writer, co_await SwarmWriter::open(deps, call));
  SwarmWriter trial = writer.begin_dry_run();
  JsonArray results;
  for (const RequestedStep& step : steps)
    results.push_back(step_result_json(co_await try_step(trial, call.arg(), step, StepExecutor::kClient)));
  co_return co_await call.reply_json(200, results);
}

}  // namespace panal::stacks
