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
#include "swarm/volumes/mounts.h"

namespace panal {

namespace {

constexpr size_t kMaxPreviewBytes = 64 << 20;
constexpr size_t kMaxPreviewSteps = 5000;

// One request of the deployment. Without a spec it is a removal, and without an ID a creation.
struct PreviewStep {
  Kind kind = Kind::kService;
  std::string id;
  Json spec;
};
template <class A>
void fields(A& a, PreviewStep& step) {
  a("Kind", step.kind);
  a("ID", step.id);
  a("Spec", step.spec);
}

// The client cannot know the IDs of the secrets and configs that the preview has created, or given new
// content, so the names decide.
void refer_to_current_versions(const Store& store, ContainerSpec& container) {
  for (const Kind kind : {Kind::kSecret, Kind::kConfig})
    for (NamedReference& reference : kind == Kind::kSecret ? container.secrets : container.configs)
      if (const auto object = control::find_secret(store, kind, reference.name))
        reference.id = (*object)->meta.id;
}

class StackPreview {
 public:
  StackPreview(SwarmWriter& writer, const HttpRequest& request) : writer_(writer), request_(request) {}

  Task<Result<JsonObject>> run(const PreviewStep& step) {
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

  Task<Result<JsonObject>> try_service(const PreviewStep& step) {
    if (!step.id.empty()) CO_TRYV(writer_.find_service(step.id));
    if (step.spec.is_null()) {
      CO_TRYV(co_await writer_.propose(control::remove_service, step.id));
      co_return JsonObject{};
    }
    const auto complete = [this](ServiceSpec& spec) {
      refer_to_current_versions(writer_.store(), spec.task.container);
    };
    ServiceWrite written;
    if (step.id.empty()) {
      CO_TRY(written, co_await write_new_service(writer_, request_, step.spec, complete));
    } else {
      CO_TRY(const Service* current, writer_.find_service(step.id));
      const control::ServiceUpdate update{
          .version = current->meta.version, .spec = ServiceSpec(), .is_deployment = true};
      CO_TRY(written, co_await write_service_update(writer_, request_, step.id, update, step.spec, complete));
    }
    JsonObject out = service_change_json(real_store(), written.id, writer_.store().service(written.id));
    out["After"] = stack_spec_view(writer_.store(), writer_.store().service(written.id)->spec);
    out["Volumes"] = changed_volumes(*writer_.store().service(written.id));
    out["Warnings"] = json_array(written.warnings);
    co_return out;
  }

  Task<Result<JsonObject>> try_network(const PreviewStep& step) {
    CO_TRY(NetworkCreateOptions options, parse_network_request(writer_.deps(), request_, step.spec));
    CO_TRYV(access::check_new_network(writer_.rights(), options.network));
    if (!is_cluster_network(options)) co_return JsonObject{};
    CO_TRY(const ClusterNetwork network, control::new_network(writer_.context(), std::move(options.network)));
    CO_TRYV(co_await writer_.propose(control::create_network, network));
    co_return JsonObject{};
  }

  // "Services" has those that new content would update, which need not be in the Compose file.
  Task<Result<JsonObject>> try_secret(const PreviewStep& step) {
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
    CO_TRY(const Command command,
           co_await writer_.propose(control::update_secret, step.kind, step.id, update));
    JsonArray services;
    for (const Change& change : command.changes)
      if (change.kind == Kind::kService)
        services.push_back(service_change_json(real_store(), change.id, &std::get<Service>(*change.object)));
    co_return JsonObject{
        {"NewContent", command.changes.size() > 1}, {"NewLabels", has_new_labels}, {"Services", services}};
  }

  SwarmWriter& writer_;
  const HttpRequest& request_;
};

}  // namespace

Task<Result<>> handle_stack_preview(ApiDeps& deps, Call& call) {
  call.is_audited = false;
  deps.deployments->on_other_command(call.user_name(), call.arg());
  CO_TRY(const std::string body, co_await call.http.body(kMaxPreviewBytes));
  CO_TRY(const auto steps, decode_json<std::vector<PreviewStep>>(body));
  if (steps.size() > kMaxPreviewSteps)
    co_return fail(Code::kTooLarge,
                   "a preview can have at most " + std::to_string(kMaxPreviewSteps) + " steps");
  CO_TRY(SwarmWriter writer, co_await SwarmWriter::open(deps, call));
  writer.begin_dry_run();
  StackPreview preview(writer, call.request());
  JsonArray results;
  for (const PreviewStep& step : steps) {
    auto result = co_await preview.run(step);
    results.push_back(
        result ? std::move(*result)
               : JsonObject{{"Error", result.error().message}, {"Status", http_status(result.error().code)}});
    co_await deps.loop.yield();
  }
  co_return co_await call.reply_json(200, results);
}

}  // namespace panal
