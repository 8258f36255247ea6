#include "migration/container_files.h"

#include <fcntl.h>

#include <filesystem>

#include "base/text.h"
#include "client/containers.h"
#include "client/frames.h"
#include "client/images.h"
#include "migration/files.h"
#include "migration/image_transfer.h"
#include "migration/inventory.h"

namespace panal::migration {

std::string ContainerFiles::find_upper_dir(const Json& container) const {
  if (journal_.containerd_socket.empty())
    return string_at(container, {"Driver"}) == "overlay2"
               ? string_at(container, {"GraphDriver", "Data", "UpperDir"})
               : "";
  return host_.run({"find-upper-dir", journal_.containerd_socket, id_}).value_or("");
}

// The top layer of a committed image has the container's changes, and Panal unpacks it for overlayfs.
Result<> ContainerFiles::copy_committed_layer() {
  const client::CommitOptions options{.changes = {"LABEL " + std::string(kMigrationLabel) + "=1"},
                                      .pause = false};
  TRY(const std::string committed,
      docker_.with_timeout(kBulkRequestTimeout).containers().commit(id_, options));
  const auto transferred = transfer_image(docker_, host_.panal(), JsonObject{{"Id", committed}});
  TRYV(docker_.images().remove(committed, {.keep_parents = true}));
  if (!transferred) return fail(transferred.error());
  TRY(const Json image, host_.panal().images().inspect_raw(*transferred));
  const std::string top = string_at(image, {"GraphDriver", "Data", "UpperDir"});
  TRY(const auto changes, docker_.with_timeout(kBulkRequestTimeout).containers().changes(id_));
  // A commit without changes adds no layer.
  if (!changes.empty()) TRYV(TreeCopy(top, staged("diff"), TreeCopy::Kind::kWritableLayer).run());
  TRYV(host_.panal().images().remove(*transferred));
  return {};
}

// Docker's local driver has a format of its own, so the lines come from the API and get conmon's format.
Result<> ContainerFiles::convert_local_log(bool has_tty) {
  const Fd file(::open(staged("output").c_str(), O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0600));
  if (!file) return fail(sys_error(errno, "open", staged("output")));
  Result<> written;
  const auto write_line = [&](client::StreamId stream, std::string_view line) {
    const size_t space = line.find(' ');
    const auto time = parse_rfc3339(line.substr(0, space));
    if (!time || space == std::string::npos || !written) return;
    log_until_ = std::max(*time, log_until_.value_or(*time));
    written = write_all(file.get(), std::string(line.substr(0, space)) +
                                        (stream == client::StreamId::kStderr ? " stderr" : " stdout") +
                                        (line.ends_with('\n') ? " F" : " P") +
                                        std::string(line.substr(space)) + (line.ends_with('\n') ? "" : "\n"));
  };
  client::FrameReader frames;
  std::string text;  // of a terminal, whose lines have no frames
  const auto sink = [&](std::string_view data) {
    if (has_tty) text += data;
    for (size_t end; (end = text.find('\n')) != std::string::npos; text.erase(0, end + 1))
      write_line(client::StreamId::kStdout, std::string_view(text).substr(0, end + 1));
    while (const auto frame = has_tty ? std::nullopt : frames.next_frame(data))
      write_line(frame->stream, frame->payload);
    return written.has_value();
  };
  client::LogOptions options{.timestamps = true};
  if (log_until_) options.range.since = *log_until_ + 1ns;
  TRYV(docker_.with_timeout(kBulkRequestTimeout).containers().logs(id_, options, sink));
  write_line(client::StreamId::kStdout, text);
  return written;
}

Result<> ContainerFiles::read_from_docker(const Json& container) {
  TRYV(make_dirs(staged("")));
  const bool has_run = string_at(container, {"State", "Status"}) != "created";
  if (has_run && string_at(container, {"HostConfig", "LogConfig", "Type"}) == "local")
    TRYV(convert_local_log(bool_at(container, {"Config", "Tty"})));
  if (layer_) return {};
  if (const std::string upper = find_upper_dir(container); !upper.empty()) {
    layer_.emplace(upper, staged("diff"), TreeCopy::Kind::kWritableLayer);
    return {};
  }
  const std::string state = string_at(container, {"State"});
  if (is_active(container) || state == committed_state_) return {};
  TRYV(copy_committed_layer());
  committed_state_ = state;
  return {};
}

Result<> ContainerFiles::copy_layer() { return layer_ ? layer_->run() : Result<>{}; }

// Both engines have the same format. With a hard link, Docker also has the later lines after a rollback.
Result<> ContainerFiles::link_json_logs(const std::string& directory) const {
  const std::string source = journal_.docker_dir("containers") + "/" + id_ + "/";
  TRY(const auto names, read_names(source));
  for (const std::string& name : names) {
    if (!name.starts_with(id_ + "-json.log") ||
        ::link((source + name).c_str(), (directory + name).c_str()) == 0)
      continue;
    std::error_code error;
    std::filesystem::copy_file(source + name, directory + name, error);
    if (error) return fail(sys_error(error.value(), "copy", source + name));
  }
  return {};
}

Result<> ContainerFiles::install() const {
  const std::string directory = journal_.data_root + "/containers/" + id_ + "/";
  TRYV(make_dirs(directory + "rootfs", 0755));
  if (exists(staged("diff"))) {
    const auto moved = rename_path(staged("diff"), directory + "rootfs/diff");
    // A directory with a quota accepts no renamed files.
    if (!moved)
      TRYV(TreeCopy(staged("diff"), directory + "rootfs/diff", TreeCopy::Kind::kWritableLayer).run());
  }
  if (exists(staged("output"))) TRYV(rename_path(staged("output"), directory + "output"));
  return link_json_logs(directory);
}

}  // namespace panal::migration
