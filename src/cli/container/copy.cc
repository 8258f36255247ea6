// Implements `container cp` and `container export`.
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cstdio>
#include <filesystem>

#include "base/path.h"
#include "cli/container/commands.h"
#include "cli/files/download.h"
#include "cli/files/output_file.h"
#include "cli/files/pipe_worker.h"
#include "cli/files/tar.h"
#include "cli/format/values.h"
#include "cli/terminal/stdio.h"

namespace panal::cli {

namespace {

struct CopyPath {
  std::string container, path;
};

// Parses "CONTAINER:PATH" or a local path. An argument that starts with a dot or a slash is always local.
CopyPath parse_copy_path(const std::string& text) {
  const size_t colon = text.find(':');
  if (text.starts_with('/') || text.starts_with('.') || colon == text.npos || colon == 0) return {"", text};
  return {text.substr(0, colon), text.substr(colon + 1)};
}

constexpr int64_t kGoModeDir = 1ll << 31, kGoModeSymlink = 1ll << 27;

struct PathStat {
  std::string name, link_target;
  bool is_dir = false, is_symlink = false;
};

Result<PathStat> stat_container_path(Session& session, const CopyPath& copy_path) {
  const std::string path = container_path(copy_path.container, "/archive?path=" + url_encode(copy_path.path));
  const auto headers = session.client.send({"HEAD", path});
  if (!headers) {  // A HEAD response has no body, so a GET fetches the error message.
    TRYV(session.client.stream("GET", path, [](std::string_view) { return false; }));
    return fail(headers.error());
  }
  for (const auto& [name, value] : headers->headers) {
    if (name != "x-docker-container-path-stat") continue;
    TRY(const Json stat, parse_json(base64_decode(value).value_or("")));
    const int64_t mode = int_at(stat, {"mode"});
    return PathStat{string_at(stat, {"name"}), string_at(stat, {"linkTarget"}), (mode & kGoModeDir) != 0,
                    (mode & kGoModeSymlink) != 0};
  }
  return fail(Code::kNotFound, "Error response from daemon: Could not find the file " + copy_path.path +
                                   " in container " + copy_path.container);
}

bool selects_contents(const std::string& path) { return path == "." || path.ends_with("/."); }

std::string base_name(const std::string& path) {
  const std::string clean = clean_path(path);
  return clean.substr(clean.rfind('/') + 1);
}

std::string parent_dir(const std::string& path) {
  std::string out = path;
  while (out.size() > 1 && out.ends_with('/')) out.pop_back();
  const size_t slash = out.rfind('/');
  return slash == out.npos ? "." : slash == 0 ? "/" : out.substr(0, slash);
}

void report_copied(const Session& session, int64_t bytes, const std::string& to) {
  if (!session.args.get_bool("quiet") && ::isatty(2))
    std::fprintf(stderr, "Successfully copied %s to %s\n", format_size(static_cast<double>(bytes), 3).c_str(),
                 escape_control_characters(to).c_str());
}

Result<int> stream_to_stdout(Session& session, const std::string& path) {
  TRYV(session.client.stream("GET", path, [](std::string_view data) {
    write_or_exit(1, data);
    return true;
  }));
  return 0;
}

Result<int> copy_from_container(Session& session, CopyPath from, const std::string& to) {
  if (session.args.get_bool("follow-link")) {
    TRY(const PathStat source_stat, stat_container_path(session, from));
    if (source_stat.is_symlink && !source_stat.link_target.empty())
      from.path = source_stat.link_target.starts_with('/')
                      ? source_stat.link_target
                      : parent_dir(from.path) + "/" + source_stat.link_target;
  }
  const std::string query = container_path(from.container, "/archive?path=" + url_encode(from.path));
  if (to == "-") return stream_to_stdout(session, query);
  TRY(const PathStat source_stat, stat_container_path(session, from));
  struct stat info{};
  const bool destination_exists = ::stat(to.c_str(), &info) == 0,
             into_dir = destination_exists && S_ISDIR(info.st_mode);
  if (!into_dir && to.ends_with('/') && !(source_stat.is_dir && !destination_exists))
    return fail(Code::kInvalid, destination_exists ? "not a directory" : "no such directory");
  if (destination_exists && !into_dir && source_stat.is_dir)
    return fail(Code::kInvalid, "cannot copy directory");
  const std::string dir = into_dir ? to : parent_dir(to);
  std::string name = into_dir ? base_name(from.path) : base_name(std::filesystem::absolute(to).string());
  if (into_dir && (selects_contents(from.path) || name.empty())) name = "";
  if (!into_dir && !std::filesystem::is_directory(dir))
    return fail(sys_error(ENOENT, "invalid output path: directory", "\"" + dir + "\" does not exist"));
  const std::string archive_root = source_stat.name == "/" ? "" : source_stat.name;
  PipeWorker worker(PipeWorker::Direction::kWorkerReads, [&](int fd) {
    return extract_tar(fd, dir, selects_contents(from.path) && archive_root == "." ? "" : archive_root, name,
                       session.args.get_bool("archive"));
  });
  const auto download_result = session.client.stream(
      "GET", query, [&](std::string_view data) { return write_all(worker.fd(), data).has_value(); });
  const auto written = worker.finish();
  if (!download_result) return fail(download_result.error());
  if (!written) return fail(written.error());
  report_copied(session, *written, to);
  return 0;
}

Result<int> copy_to_container(Session& session, const std::string& from, CopyPath to) {
  auto target = stat_container_path(session, to);
  if (target && target->is_symlink && !target->link_target.empty()) {
    to.path = target->link_target.starts_with('/') ? target->link_target
                                                   : parent_dir(to.path) + "/" + target->link_target;
    target = stat_container_path(session, to);
  }
  const bool into_dir = target && target->is_dir;
  const auto upload = [&](const std::string& dir, int fd) {
    const std::string query = "/archive?noOverwriteDirNonDir=true&path=" + url_encode(dir) +
                              (session.args.get_bool("archive") ? "&copyUIDGID=true" : "");
    return session.client.upload("PUT", container_path(to.container, query), fd,
                                 [](std::string_view) { return true; },
                                 {{"Content-Type", "application/x-tar"}});
  };
  if (from == "-") {
    if (!into_dir)
      return fail(Code::kInvalid, "destination \"" + to.container + ":" + to.path + "\" must be a directory");
    TRYV(upload(to.path, 0));
    return 0;
  }
  struct stat info{};
  if ((session.args.get_bool("follow-link") || from.ends_with('/') ? ::stat(from.c_str(), &info)
                                                                   : ::lstat(from.c_str(), &info)) != 0)
    return fail(sys_error(errno, "lstat", from));
  const bool is_dir = S_ISDIR(info.st_mode);
  if (is_dir && target && !into_dir) return fail(Code::kInvalid, "cannot copy directory");
  if (!target && !is_dir && to.path.ends_with('/')) return fail(Code::kInvalid, "no such directory");
  TarOptions tar_options{.path = from,
                         .name = base_name(into_dir ? std::filesystem::absolute(from).string() : to.path),
                         .follow_root_symlink = session.args.get_bool("follow-link")};
  if (into_dir && selects_contents(from)) tar_options.name = "";
  PipeWorker worker(PipeWorker::Direction::kWorkerWrites, [&](int fd) { return write_tar(tar_options, fd); });
  const auto sent = upload(into_dir ? to.path : parent_dir(to.path), worker.fd());
  const auto tar_result = worker.finish();
  if (!sent) return fail(sent.error());
  if (!tar_result) return fail(tar_result.error());
  report_copied(session, *tar_result, to.container + ":" + to.path);
  return 0;
}

}  // namespace

Result<int> copy_files(Session& session) {
  const CopyPath from = parse_copy_path(session.args.positional[0]),
                 to = parse_copy_path(session.args.positional[1]);
  if (!from.container.empty() && !to.container.empty())
    return fail(Code::kInvalid, "copying between containers is not supported");
  if (from.container.empty() && to.container.empty())
    return fail(Code::kInvalid, "must specify at least one container source");
  if (!from.container.empty()) return copy_from_container(session, from, to.path);
  return copy_to_container(session, from.path, to);
}

Result<int> download(Session& session, const std::string& path) {
  const std::string file = session.args.get("output");
  if (file.empty() && ::isatty(1))
    return fail(Code::kInvalid, "cowardly refusing to save to a terminal. Use the -o flag or redirect");
  if (file.empty()) return stream_to_stdout(session, path);
  TRYV(write_output_file(file, 0600, [&](int fd) -> Result<> {
    Result<> written;
    TRYV(session.client.stream("GET", path, [&](std::string_view data) {
      written = write_all(fd, data);
      return written.has_value();
    }));
    return written;
  }));
  return 0;
}

Result<int> export_container(Session& session) {
  return download(session, container_path(session.args.positional[0], "/export"));
}

}  // namespace panal::cli
