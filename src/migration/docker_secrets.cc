#include "migration/docker_secrets.h"

#include "base/text.h"
#include "client/containers.h"
#include "client/images.h"
#include "client/json_lines.h"
#include "client/swarm.h"
#include "client/system.h"
#include "migration/inventory.h"

namespace panal::migration {

static constexpr Duration kReaderTimeout = 2min;

// Docker never pulls an image that a service names by its ID, so no registry's code gets the secrets.
static Result<std::string> import_empty_image(const client::Client& docker) {
  TRY(auto pipe, make_pipe());
  TRYV(write_all(pipe.second.get(), std::string(1024, '\0')));
  pipe.second.reset();
  std::string id;
  client::JsonLineReader reader([&id](const Json& message) {
    id = string_at(message, {"status"}) + string_at(message, {"errorDetail", "message"});
    return true;
  });
  TRYV(docker.images().import_filesystem(
      {.archive_fd = pipe.first.get(), .changes = {"LABEL " + std::string(kMigrationLabel) + "=1"}},
      reader.sink()));
  reader.finish();
  if (!id.starts_with("sha256:")) return fail(Code::kInternal, "failed to import an empty image: " + id);
  return id;
}

// The task runs the host's `sleep`.
static JsonObject reader_spec(const std::string& image, const std::string& node_id,
                              const JsonArray& secrets) {
  JsonArray mounts, references;
  for (const char* path : {"/bin", "/lib", "/lib64", "/usr"})
    if (exists(path))
      mounts.push_back(JsonObject{{"Type", "bind"}, {"Source", path}, {"Target", path}, {"ReadOnly", true}});
  for (const Json& secret : secrets)
    references.push_back(JsonObject{
        {"SecretID", id_of(secret)},
        {"SecretName", display_name(secret)},
        {"File", JsonObject{{"Name", id_of(secret)}, {"UID", "0"}, {"GID", "0"}, {"Mode", 0400}}}});
  const JsonObject labels{{kMigrationLabel, "1"}};
  const JsonObject container{{"Image", image},        {"Command", JsonArray{"/bin/sleep", "600"}},
                             {"Labels", labels},      {"Mounts", mounts},
                             {"Secrets", references}, {"StopSignal", "SIGKILL"}};
  return {{"Name", "panal-migration-" + image.substr(7, 12)},
          {"Labels", labels},
          {"TaskTemplate",
           JsonObject{{"ContainerSpec", container},
                      {"LogDriver", JsonObject{{"Name", "none"}}},
                      {"RestartPolicy", JsonObject{{"Condition", "none"}}},
                      {"Placement", JsonObject{{"Constraints", JsonArray{Json("node.id==" + node_id)}}}}}}};
}

static Result<int64_t> await_reader(const client::Client& docker, const std::string& service_id) {
  int64_t pid = 0;
  TRYV(retry_until(kReaderTimeout, [&]() -> Result<> {
    TRY(const JsonArray tasks,
        read_list(docker, client::Query("/tasks").add_filters({{"service", service_id}}).target()));
    const Json status = tasks.empty() ? Json() : Json(object_at(tasks[0], {"Status"}));
    const std::string state = string_at(status, {"State"});
    pid = int_at(status, {"ContainerStatus", "PID"});
    if (state == "running" && pid > 0) return {};
    const Error error{Code::kUnavailable,
                      "the task that reads the secrets is " + state + ": " + string_at(status, {"Err"})};
    return fail(state == "failed" || state == "rejected" ? with_reason(kPermanentFailure, error) : error);
  }));
  return pid;
}

Result<std::map<std::string, std::string>> read_secrets(const client::Client& docker,
                                                        const std::string& node_id,
                                                        const JsonArray& secrets) {
  TRY(const std::string image, import_empty_image(docker));
  TRY(const auto service, docker.services().create(reader_spec(image, node_id, secrets)));
  TRY(const int64_t pid, await_reader(docker, service.id));
  std::map<std::string, std::string> contents;
  for (const Json& secret : secrets) {
    TRY(const std::string data,
        read_file("/proc/" + std::to_string(pid) + "/root/run/secrets/" + id_of(secret)));
    contents[id_of(secret)] = base64_encode(data);
  }
  TRYV(remove_temporary_objects(docker));
  return contents;
}

Result<> remove_temporary_objects(const client::Client& docker) {
  const client::Filters temporary{{"label", kMigrationLabel}};
  TRY(const Json info, docker.system().info());
  if (bool_at(info, {"Swarm", "ControlAvailable"})) {
    TRY(const auto services, docker.services().list(temporary));
    for (const client::ServiceInfo& service : services) TRYV(docker.services().remove(service.id));
  }
  return retry_until(kReaderTimeout, [&]() -> Result<> {
    TRY(const auto images, docker.images().list({.filters = temporary}));
    for (const client::ImageSummary& image : images)
      TRYV(docker.images().remove(image.id, {.keep_parents = true}));
    return {};
  });
}

}  // namespace panal::migration
