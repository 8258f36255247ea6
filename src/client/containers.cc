#include "client/containers.h"

#include <fmt/core.h>

#include "base/text.h"
#include "client/json_lines.h"

namespace panal::client {

static Query container_query(const std::string& name, std::string_view action = {}) {
  return Query(object_path("containers", name, action));
}

static Query stop_query(const std::string& name, std::string_view action, const StopOptions& options) {
  Query query = container_query(name, action);
  if (options.signal) query.add("signal", *options.signal);
  if (options.timeout_seconds) query.add("t", std::to_string(*options.timeout_seconds));
  return query;
}

static Query resize_query(std::string path, int rows, int columns) {
  return Query(std::move(path)).add("h", std::to_string(rows)).add("w", std::to_string(columns));
}

static std::string_view wait_condition_name(WaitCondition condition) {
  if (condition == WaitCondition::kRemoved) return "removed";
  return condition == WaitCondition::kNextExit ? "next-exit" : "not-running";
}

static std::string format_unix_time(WallTime time) {
  const int64_t nanoseconds = time.time_since_epoch().count();
  return fmt::format("{}.{:09}", nanoseconds / 1'000'000'000, nanoseconds % 1'000'000'000);
}

void TimeRange::add_to(Query& query) const {
  if (since) query.add("since", format_unix_time(*since));
  if (until) query.add("until", format_unix_time(*until));
}

std::string LogOptions::to_target(std::string path) const {
  Query query(std::move(path));
  query.add_flag("stdout", true).add_flag("stderr", true);
  query.add_flag("follow", follow).add_flag("timestamps", timestamps).add_flag("details", details);
  range.add_to(query);
  return query.add("tail", tail).target();
}

ContainerApi Client::containers() const { return ContainerApi(*this); }

Result<> ContainerApi::post_action(const Query& query) const {
  TRYV(client_.call("POST", query.target()));
  return {};
}

Result<std::vector<ContainerSummary>> ContainerApi::list(const ContainerListOptions& options) const {
  Query query("/containers/json");
  query.add_bool("all", options.all);
  if (options.limit > 0) query.add("limit", std::to_string(options.limit));
  query.add_flag("size", options.with_sizes).add_filters(options.filters);
  return decode_list_response<ContainerSummary>(client_.get(query.target()));
}

Result<ContainerDetails> ContainerApi::inspect(const std::string& name) const {
  return decode_response<ContainerDetails>(inspect_raw(name));
}

Result<Json> ContainerApi::inspect_raw(const std::string& name, bool with_sizes) const {
  return client_.get(container_query(name, "json").add_flag("size", with_sizes).target());
}

Result<WriteResult> ContainerApi::create(const JsonObject& config, const std::string& name,
                                         const std::string& platform) const {
  const Query query = Query("/containers/create").add_if_set("name", name).add_if_set("platform", platform);
  return decode_response<WriteResult>(client_.post(query.target(), config));
}

Result<> ContainerApi::start(const std::string& name) const {
  return post_action(container_query(name, "start"));
}

Result<> ContainerApi::start_from_checkpoint(const std::string& name, const std::string& checkpoint,
                                             const std::string& checkpoint_dir) const {
  return post_action(
      container_query(name, "start").add("checkpoint", checkpoint).add("checkpoint-dir", checkpoint_dir));
}

Result<> ContainerApi::stop(const std::string& name, const StopOptions& options) const {
  return post_action(stop_query(name, "stop", options));
}

Result<> ContainerApi::restart(const std::string& name, const StopOptions& options) const {
  return post_action(stop_query(name, "restart", options));
}

Result<> ContainerApi::kill(const std::string& name, const std::string& signal) const {
  return post_action(container_query(name, "kill").add_if_set("signal", signal));
}

Result<> ContainerApi::pause(const std::string& name) const {
  return post_action(container_query(name, "pause"));
}

Result<> ContainerApi::unpause(const std::string& name) const {
  return post_action(container_query(name, "unpause"));
}

Result<> ContainerApi::rename(const std::string& name, const std::string& new_name) const {
  return post_action(container_query(name, "rename").add("name", new_name));
}

Result<WriteResult> ContainerApi::update(const std::string& name, const JsonObject& changes) const {
  return decode_response<WriteResult>(client_.post(container_query(name, "update").target(), changes));
}

Result<> ContainerApi::remove(const std::string& name, const ContainerRemoveOptions& options) const {
  Query query = container_query(name);
  query.add_flag("force", options.force).add_flag("v", options.volumes).add_flag("link", options.link);
  return client_.remove(query.target());
}

Result<PruneReport> ContainerApi::prune(const Filters& filters) const {
  TRY(const Json response, client_.post(Query("/containers/prune").add_filters(filters).target()));
  return PruneReport::decode(response, "ContainersDeleted");
}

Result<std::string> ContainerApi::commit(const std::string& name, const CommitOptions& options) const {
  Query query("/commit");
  query.add("container", name);
  if (!options.repository.empty() || !options.tag.empty())
    query.add("repo", options.repository).add("tag", options.tag);
  query.add("comment", options.comment).add("author", options.author).add_each("changes", options.changes);
  // The daemon pauses the container by default.
  if (!options.pause) query.add_bool("pause", false);
  TRY(const Json response, client_.post(query.target(), JsonObject{}));
  return WriteResult::decode(response).id;
}

Result<WaitResult> ContainerApi::wait(const std::string& name) const {
  return decode_response<WaitResult>(client_.post(container_query(name, "wait").target()));
}

Result<PendingResponse> ContainerApi::begin_wait(const std::string& name, WaitCondition condition) const {
  return client_.begin_post(
      container_query(name, "wait").add("condition", wait_condition_name(condition)).target());
}

Result<WaitResult> ContainerApi::finish_wait(PendingResponse pending) const {
  return decode_response<WaitResult>(client_.finish_post(std::move(pending)));
}

Result<HijackedConnection> ContainerApi::attach(const std::string& name, const AttachStreams& streams) const {
  Query query = container_query(name, "attach");
  query.add_flag("stream", true).add_flag("stdin", streams.attach_stdin);
  query.add_flag("stdout", streams.attach_stdout).add_flag("stderr", streams.attach_stderr);
  return client_.upgrade(query.add_if_set("detachKeys", streams.detach_keys).target(), "tcp");
}

Result<> ContainerApi::resize(const std::string& name, int rows, int columns) const {
  return post_action(resize_query(object_path("containers", name, "resize"), rows, columns));
}

Result<> ContainerApi::logs(const std::string& name, const LogOptions& options, const BodySink& sink) const {
  return client_.stream("GET", options.to_target(object_path("containers", name, "logs")), sink);
}

Result<> ContainerApi::stats(const std::string& name, StatsMode mode,
                             const std::function<void(ContainerStats)>& on_sample) const {
  Query query = container_query(name, "stats");
  query.add_bool("stream", mode == StatsMode::kStream).add_flag("one-shot", mode == StatsMode::kOneShot);
  JsonLineReader reader([&](const Json& sample) {
    on_sample(ContainerStats::decode(sample));
    return true;
  });
  const Result<> streamed = client_.stream("GET", query.target(), reader.sink());
  reader.finish();
  return streamed;
}

Result<ProcessList> ContainerApi::top(const std::string& name, const std::string& ps_args) const {
  return decode_response<ProcessList>(
      client_.get(container_query(name, "top").add_if_set("ps_args", ps_args).target()));
}

Result<std::vector<FileChange>> ContainerApi::changes(const std::string& name) const {
  return decode_list_response<FileChange>(client_.get(container_query(name, "changes").target()));
}

Result<> ContainerApi::export_filesystem(const std::string& name, const BodySink& sink) const {
  return client_.stream("GET", container_query(name, "export").target(), sink);
}

Result<PathStat> ContainerApi::stat_path(const std::string& name, const std::string& path) const {
  const auto response = client_.send({"HEAD", container_query(name, "archive").add("path", path).target()});
  if (!response) {
    // A HEAD response has no body, so a GET fetches the error message.
    TRYV(get_archive(name, path, [](std::string_view) { return false; }));
    return fail(response.error());
  }
  const std::string encoded = response->header("x-docker-container-path-stat");
  if (encoded.empty())
    return fail(Code::kNotFound,
                "Error response from daemon: Could not find the file " + path + " in container " + name);
  TRY(const Json stat, parse_json(base64_decode(encoded).value_or("")));
  return PathStat::decode(stat);
}

Result<> ContainerApi::get_archive(const std::string& name, const std::string& path,
                                   const BodySink& sink) const {
  return client_.stream("GET", container_query(name, "archive").add("path", path).target(), sink);
}

Result<> ContainerApi::put_archive(const std::string& name, const std::string& archive,
                                   ArchiveOwner owner) const {
  Query query = container_query(name, "archive");
  query.add("path", "/");
  if (owner == ArchiveOwner::kContainerUser) query.add("copyUIDGID", "true");
  TRYV(client_.call("PUT", query.target(), archive));
  return {};
}

Result<> ContainerApi::upload_archive(const std::string& name, const std::string& directory, int archive_fd,
                                      bool copy_owner) const {
  Query query = container_query(name, "archive");
  query.add("noOverwriteDirNonDir", "true").add("path", directory);
  if (copy_owner) query.add("copyUIDGID", "true");
  return client_.upload("PUT", query.target(), archive_fd, {}, {{"Content-Type", "application/x-tar"}});
}

ExecApi Client::execs() const { return ExecApi(*this); }

Result<std::string> ExecApi::create(const std::string& container, const JsonObject& config) const {
  TRY(const Json response, client_.post(container_query(container, "exec").target(), config));
  return WriteResult::decode(response).id;
}

Result<> ExecApi::start_detached(const std::string& id, bool has_tty) const {
  TRYV(client_.post(object_path("exec", id, "start"), JsonObject{{"Detach", true}, {"Tty", has_tty}}));
  return {};
}

Result<HijackedConnection> ExecApi::start_attached(const std::string& id, bool has_tty) const {
  return client_.upgrade(object_path("exec", id, "start"), "tcp",
                         dump(JsonObject{{"Detach", false}, {"Tty", has_tty}}));
}

Result<> ExecApi::resize(const std::string& id, int rows, int columns) const {
  TRYV(client_.call("POST", resize_query(object_path("exec", id, "resize"), rows, columns).target()));
  return {};
}

Result<ExecDetails> ExecApi::inspect(const std::string& id) const {
  return decode_response<ExecDetails>(client_.get(object_path("exec", id, "json")));
}

}  // namespace panal::client
