#include "cli/compose/swarm/single_writes.h"

#include <random>

#include "base/terminal_text.h"
#include "cli/compose/operations/containers.h"
#include "cli/compose/swarm/atomic_failures.h"
#include "cli/compose/swarm/polling.h"
#include "cli/compose/swarm/service_wait.h"
#include "client/networks.h"
#include "model/service_request.h"

namespace panal::compose {

namespace {

constexpr int kMaxUpdateAttempts = 5;

// Has the form of the swarm's IDs.
std::string new_deployment_id() {
  constexpr std::string_view kDigits = "0123456789abcdefghijklmnopqrstuvwxyz";
  std::random_device random;
  std::string id(25, '0');
  for (char& digit : id) digit = kDigits[random() % kDigits.size()];
  return id;
}

client::SwarmObject to_swarm_object(const StackObject& object) {
  return {.id = object.id, .version = object.version};
}

client::Headers registry_auth_headers(const StackStep& step) {
  return step.registry_auth.empty() ? client::Headers()
                                    : client::Headers{{"X-Registry-Auth", step.registry_auth}};
}

class SingleWriter {
 public:
  SingleWriter(const client::Client& client, const std::string& stack, const StackSteps& steps,
               const DeployOptions& options)
      : client_(client.with_header(kDeploymentHeader, id_)),
        follow_up_(with_new_deployment_id(client)),
        stack_(stack),
        steps_(steps),
        options_(options),
        failures_(client_, stack) {}

  Result<> send() {
    for (const StackStep& step : steps_) {
      if (step.is_removal() && !step.goes_first) continue;
      if (options_.is_cancelled())
        return fail(Code::kCancelled, "interrupted before the whole stack was sent");
      const Result<> sent = step.kind == StepKind::kService   ? write_service(step)
                            : step.kind == StepKind::kNetwork ? create_network(step)
                                                              : write_file(step);
      if (!sent && !step.is_optional) return sent;
      if (!sent) options_.warn(step.describe_skip(sent.error().message));
    }
    return {};
  }

  Result<Outcome> send_atomically() {
    const client::StackApi api(follow_up_, stack_);
    std::vector<std::string> pruned_ids;
    for (const StackStep& step : steps_)
      if (step.is_removal() && !step.goes_first) pruned_ids.push_back(step.current->id);
    failures_.poll();
    TRYV(api.begin_atomic(id_, pruned_ids));
    if (const Result<> sent = send(); !sent) {
      // Without this request, the leader rolls back once it has given up on the client.
      if (!api.set_atomic_state(id_, DeploymentState::kFailed, sent.error().message))
        return fail(sent.error());
    } else {
      TRYV(api.set_atomic_state(id_, DeploymentState::kWatching));
      if (options_.atomic == Atomic::kDetached) return Outcome{};
      options_.report(kAtomicWaitNotice);
    }

    TRY(const auto outcome, poll_deployment(api, id_, options_, [this](const StackDeployment& deployment) {
          failures_.poll();
          return deployment.is_active();
        }));
    for (const StackStep& step : steps_) {
      if (outcome.state != DeploymentState::kSucceeded || !step.is_removal() || step.goes_first) continue;
      options_.report(step.describe());
    }
    for (const std::string& warning : outcome.warnings) options_.warn(escape_control_characters(warning));
    return report_outcome(follow_up_, stack_, outcome, failures_.lines(), options_);
  }

 private:
  Result<> create_network(const StackStep& step) const {
    auto created = client_.networks().create(step.spec.as_object());
    if (!created) {
      created.error().message += step.hint;
      return fail(created.error());
    }
    options_.report(step.describe());
    for (const std::string& warning : created->warnings) options_.warn(warning);
    return {};
  }

  // The daemon rejects new content without the label `panal.versions`. It never returns a secret's content,
  // so only that rejection shows a change.
  Result<> write_file(const StackStep& step) {
    const client::SecretApi api = step.kind == StepKind::kSecret ? client_.secrets() : client_.configs();
    if (!step.current) {
      TRY(ids_[step.kind][step.name], api.create(step.spec.as_object()));
      options_.report(step.describe());
      return {};
    }
    Result<> updated = api.update(to_swarm_object(*step.current), step.spec.as_object());
    if (!updated && updated.error().code == Code::kInvalid && step.versioned_spec() != step.spec.as_object())
      updated = api.update(to_swarm_object(*step.current), step.versioned_spec());
    if (!updated)
      return fail(updated.error().code,
                  step.name + ": " + updated.error().message +
                      "; to deploy different content, give it a new name in the Compose file");
    // New content gets a new ID, and the old ID now refers to the previous version.
    TRY(const client::SecretInfo latest, api.inspect(step.name));
    ids_[step.kind][step.name] = latest.id;
    if (latest.id != step.current->id) options_.report(step.describe());
    return {};
  }

  JsonObject with_written_ids(const Json& spec) {
    ServiceRequest request(spec.as_object());
    ContainerSpec& container = request.spec.task.container;
    for (const StepKind kind : {StepKind::kSecret, StepKind::kConfig})
      for (NamedReference& reference : kind == StepKind::kSecret ? container.secrets : container.configs)
        if (ids_[kind].contains(reference.name)) reference.id = ids_[kind][reference.name];
    return request.body();
  }

  // Retries on a version conflict. The swarm changes a service during a rollout, such as the one that a new
  // secret has just started.
  Result<client::WriteResult> update_service(const StackStep& step) {
    client::SwarmObject current = to_swarm_object(*step.current);
    for (int attempt = 1;; ++attempt) {
      auto updated = client_.services().update(current, with_written_ids(step.spec),
                                               {.auth = registry_auth_headers(step)});
      if (updated || attempt == kMaxUpdateAttempts) return updated;
      const auto latest = client_.services().inspect(current.id);
      // An unchanged version means that the error was not a conflict.
      if (!latest || latest->version == current.version) return updated;
      current.version = latest->version;
    }
  }

  Result<> wait_for_dependency(const StepDependency& dependency) {
    if (dependency.must_complete) {
      TRY(const client::ServiceInfo service, client_.services().inspect(dependency.service));
      TRYV(check_can_complete(service.typed_spec));
    }
    return wait_in_deployment(client_, stack_, {dependency.service},
                              dependency.must_complete ? cli::WaitGoal::kExited : cli::WaitGoal::kRunning,
                              options_, [this] {
                                if (options_.atomic != Atomic::kNo) failures_.poll();
                              });
  }

  Result<> write_service(const StackStep& step) {
    for (const StepDependency& dependency : step.dependencies) {
      const Result<> met = wait_for_dependency(dependency);
      if (!met && !dependency.is_optional) return met;
      if (!met) options_.warn(dependency.describe_failure(met.error().message));
    }
    client::WriteResult response;
    if (step.is_removal()) {
      TRYV(ignore_not_found(client_.services().remove(step.current->id)));
    } else {
      TRY(response,
          step.current ? update_service(step)
                       : client_.services().create(with_written_ids(step.spec), registry_auth_headers(step)));
    }
    options_.report(step.describe());
    for (const std::string& warning : response.warnings) options_.warn(warning);
    return {};
  }

  const std::string id_ = new_deployment_id();
  const client::Client client_;
  const client::Client follow_up_;  // An atomic deployment takes no requests once it has ended.
  const std::string& stack_;
  const StackSteps& steps_;
  const DeployOptions& options_;
  AtomicFailures failures_;
  std::map<StepKind, std::map<std::string, std::string>> ids_;  // of the written secrets and configs, by name
};

}  // namespace

client::Client with_new_deployment_id(const client::Client& client) {
  return client.with_header(kDeploymentHeader, new_deployment_id());
}

Result<Outcome> deploy_with_single_writes(const client::Client& client, const std::string& stack,
                                          const StackSteps& steps, const DeployOptions& options) {
  SingleWriter writer(client, stack, steps, options);
  if (options.atomic != Atomic::kNo) return writer.send_atomically();
  TRY(const int code, to_exit_code(writer.send(), options));
  return Outcome{code};
}

}  // namespace panal::compose
