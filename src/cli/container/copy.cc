// Implements the commands that copy a container's files: cp, export and commit.
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cstdio>
#include <filesystem>

#include "base/path.h"
#include "cli/container/commands.h"
#include "cli/files/tar.h"
#include "cli/files/user_files.h"
#include "cli/format/values.h"
#include "client/containers.h"
#include "client/image_reference.h"
#include "client/pipe_worker.h"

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

Result<client::PathStat> stat_container_path(const Session& session, const CopyPath& copy_path) {
  return session.client.containers().stat_path(copy_path.container, copy_path.path);
}

// A source that ends with "/." means the directory's contents instead of the directory itself.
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
    std::fprintf(stderr, "Successfully copied %s to %s\n",
                 format_size(static_cast<double>(bytes), /*digits=*/3).c_str(),
                 escape_control_characters(to).c_str());
}

// Replaces the path with its target if it is a symlink, and reports whether it was one.
bool follow_symlink(CopyPath& copy_path, const client::PathStat& stat) {
  if (!stat.is_symlink || stat.link_target.empty()) return false;
  const bool is_absolute = stat.link_target.starts_with('/');
  copy_path.path = is_absolute ? stat.link_target : parent_dir(copy_path.path) + "/" + stat.link_target;
  return true;
}

// Copies to the local path `to`. If `to` is "-", it writes the tar archive to stdout instead.
Result<int> copy_from_container(Session& session, CopyPath from, const std::string& to) {
  // The copy is named after the requested path, even if that is a symlink to a file with another name.
  const std::string source_name = selects_contents(from.path) ? "" : base_name(from.path);
  if (session.args.get_bool("follow-link")) {
    TRY(const client::PathStat link_stat, stat_container_path(session, from));
    follow_symlink(from, link_stat);
  }
  const ArchiveSource source = [&](const client::BodySink& sink) {
    return session.client.containers().get_archive(from.container, from.path, sink);
  };
  if (to == "-") {
    TRYV(download_to_stdout(source));
    return 0;
  }

  TRY(const client::PathStat source_stat, stat_container_path(session, from));
  struct stat info{};
  const bool destination_exists = ::stat(to.c_str(), &info) == 0,
             into_dir = destination_exists && S_ISDIR(info.st_mode);
  // A trailing slash requires a directory: an existing one, or one that the copy of a directory creates.
  if (!into_dir && to.ends_with('/') && !(source_stat.is_directory && !destination_exists))
    return fail(Code::kInvalid, destination_exists ? "not a directory" : "no such directory");
  if (destination_exists && !into_dir && source_stat.is_directory)
    return fail(Code::kInvalid, "cannot copy directory");
  const std::string dir = into_dir ? to : parent_dir(to);
  // `name` is what the copy is called in `dir`. If it is empty, the contents go directly into `dir`.
  const std::string name = into_dir ? source_name : base_name(std::filesystem::absolute(to).string());
  if (!into_dir && !std::filesystem::is_directory(dir))
    return fail(sys_error(ENOENT, "invalid output path: directory", "\"" + dir + "\" does not exist"));
  // The archive's top-level entry has the source's name, which extract_tar() replaces with `name`.
  const std::string archive_root = source_stat.name == "/" ? "" : source_stat.name;
  client::PipeWorker worker(client::PipeWorker::Direction::kWorkerReads, [&](int fd) {
    return extract_tar(fd, dir, selects_contents(from.path) && archive_root == "." ? "" : archive_root, name,
                       session.args.get_bool("archive"));
  });
  const auto download_result =
      source([&](std::string_view data) { return write_all(worker.fd(), data).has_value(); });
  const auto written = worker.finish();
  if (!download_result) return fail(download_result.error());
  if (!written) return fail(written.error());
  report_copied(session, *written, to);
  return 0;
}

Result<int> copy_to_container(Session& session, const std::string& from, CopyPath to) {
  // If the stat fails, the destination is treated as a new path, and the upload reports any real error.
  auto target = stat_container_path(session, to);
  if (target && follow_symlink(to, *target)) target = stat_container_path(session, to);
  const bool into_dir = target && target->is_directory;
  const auto upload = [&](const std::string& dir, int fd) {
    return session.client.containers().upload_archive(to.container, dir, fd,
                                                      session.args.get_bool("archive"));
  };
  // The source "-" is a tar archive on stdin.
  if (from == "-") {
    if (!into_dir)
      return fail(Code::kInvalid, "destination \"" + to.container + ":" + to.path + "\" must be a directory");
    TRYV(upload(to.path, 0));
    return 0;
  }
  struct stat info{};
  // A trailing slash names the directory behind a symlink, so it follows the link too.
  if ((session.args.get_bool("follow-link") || from.ends_with('/') ? ::stat(from.c_str(), &info)
                                                                   : ::lstat(from.c_str(), &info)) != 0)
    return fail(sys_error(errno, "lstat", from));
  const bool is_dir = S_ISDIR(info.st_mode);
  if (is_dir && target && !into_dir) return fail(Code::kInvalid, "cannot copy directory");
  if (!target && !is_dir && to.path.ends_with('/')) return fail(Code::kInvalid, "no such directory");
  // The source keeps its name in an existing directory. Otherwise, the archive gives it the destination's
  // name and is extracted in the destination's parent.
  TarOptions tar_options{.path = from,
                         .name = base_name(into_dir ? std::filesystem::absolute(from).string() : to.path),
                         .follow_root_symlink = session.args.get_bool("follow-link")};
  if (into_dir && selects_contents(from)) tar_options.name = "";
  client::PipeWorker worker(client::PipeWorker::Direction::kWorkerWrites,
                            [&](int fd) { return write_tar(tar_options, fd); });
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

Result<int> export_container(Session& session) {
  const ArchiveSource source = [&](const client::BodySink& sink) {
    return session.client.containers().export_filesystem(session.args.positional[0], sink);
  };
  TRYV(download(source, session.args.get("output")));
  return 0;
}

Result<int> commit_container(Session& session) {
  const Args& args = session.args;
  if (args.has("pause") && args.has("no-pause"))
    return fail(Code::kInvalid, "conflicting options: --no-pause and --pause cannot be used together");
  TRY(const client::ImageReference reference,
      client::split_new_image_name(args.positional.size() > 1 ? args.positional[1] : ""));
  const client::CommitOptions options{.repository = reference.repository,
                                      .tag = reference.tag,
                                      .comment = args.get("message"),
                                      .author = args.get("author"),
                                      .changes = args.get_list("change"),
                                      .pause = args.get_bool("pause") && !args.get_bool("no-pause")};
  TRY(const std::string image_id, session.client.containers().commit(args.positional[0], options));
  std::puts(image_id.c_str());
  return 0;
}

}  // namespace panal::cli
