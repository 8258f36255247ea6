// cp and export.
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

struct Side {
  std::string container, path;
};

// "web:/x"; a path that begins with a dot or slash is one of this machine, whatever follows.
Side side_of(const std::string& text) {
  const size_t colon = text.find(':');
  if (text.starts_with('/') || text.starts_with('.') || colon == text.npos || colon == 0) return {"", text};
  return {text.substr(0, colon), text.substr(colon + 1)};
}

constexpr int64_t kGoFolder = 1ll << 31, kGoLink = 1ll << 27;

struct Found {
  std::string name, link;
  bool is_folder = false, is_link = false;
};

Result<Found> look(Session& s, const Side& side) {
  const std::string path = container_path(side.container, "/archive?path=" + url_encode(side.path));
  const auto headers = s.engine.head(path);
  if (!headers) {  // an answer to HEAD has no words; to GET it has
    TRYV(s.engine.stream("GET", path, [](std::string_view) { return false; }));
    return fail(headers.error());
  }
  for (const auto& [name, value] : *headers) {
    if (name != "x-docker-container-path-stat") continue;
    TRY(const Json stat, parse_json(unbase64(value).value_or("")));
    const int64_t mode = number_at(stat, {"mode"});
    return Found{text_at(stat, {"name"}), text_at(stat, {"linkTarget"}), (mode & kGoFolder) != 0,
                 (mode & kGoLink) != 0};
  }
  return fail(Code::kNotFound, "Error response from daemon: Could not find the file " + side.path +
                                   " in container " + side.container);
}

bool asks_for_content(const std::string& path) { return path == "." || path.ends_with("/."); }

std::string last_name(const std::string& path) {
  const std::string clean = clean_path(path);
  return clean.substr(clean.rfind('/') + 1);
}

std::string folder_of(const std::string& path) {
  std::string out = path;
  while (out.size() > 1 && out.ends_with('/')) out.pop_back();
  const size_t slash = out.rfind('/');
  return slash == out.npos ? "." : slash == 0 ? "/" : out.substr(0, slash);
}

void tell(const Session& s, int64_t bytes, const std::string& to) {
  if (!s.args.on("quiet") && ::isatty(2))
    std::fprintf(stderr, "Successfully copied %s to %s\n", size_text(static_cast<double>(bytes), 3).c_str(),
                 harmless(to).c_str());
}

Result<int> stream_to_stdout(Session& s, const std::string& path) {
  TRYV(s.engine.stream("GET", path, [](std::string_view data) {
    write_or_exit(1, data);
    return true;
  }));
  return 0;
}

Result<int> copy_out(Session& s, Side from, const std::string& to) {
  if (s.args.on("follow-link")) {
    TRY(const Found found, look(s, from));
    if (found.is_link && !found.link.empty())
      from.path = found.link.starts_with('/') ? found.link : folder_of(from.path) + "/" + found.link;
  }
  const std::string query = container_path(from.container, "/archive?path=" + url_encode(from.path));
  if (to == "-") return stream_to_stdout(s, query);
  TRY(const Found found, look(s, from));
  struct stat info{};
  const bool is_there = ::stat(to.c_str(), &info) == 0, into = is_there && S_ISDIR(info.st_mode);
  if (!into && to.ends_with('/') && !(found.is_folder && !is_there))
    return fail(Code::kInvalid, is_there ? "not a directory" : "no such directory");
  if (is_there && !into && found.is_folder) return fail(Code::kInvalid, "cannot copy directory");
  const std::string folder = into ? to : folder_of(to);
  std::string name = into ? last_name(from.path) : last_name(std::filesystem::absolute(to).string());
  if (into && (asks_for_content(from.path) || name.empty())) name = "";
  if (!into && !std::filesystem::is_directory(folder))
    return fail(sys_error(ENOENT, "invalid output path: directory", "\"" + folder + "\" does not exist"));
  const std::string top = found.name == "/" ? "" : found.name;
  PipeWork work(PipeWork::Side::kReads, [&](int fd) {
    return unpack(fd, folder, asks_for_content(from.path) && top == "." ? "" : top, name,
                  s.args.on("archive"));
  });
  const auto got = s.engine.stream(
      "GET", query, [&](std::string_view data) { return write_all(work.fd(), data).has_value(); });
  const auto written = work.result();
  if (!got) return fail(got.error());
  if (!written) return fail(written.error());
  tell(s, *written, to);
  return 0;
}

Result<int> copy_in(Session& s, const std::string& from, Side to) {
  auto target = look(s, to);
  if (target && target->is_link && !target->link.empty()) {
    to.path = target->link.starts_with('/') ? target->link : folder_of(to.path) + "/" + target->link;
    target = look(s, to);
  }
  const bool into = target && target->is_folder;
  const auto send = [&](const std::string& folder, int fd) {
    const std::string query = "/archive?noOverwriteDirNonDir=true&path=" + url_encode(folder) +
                              (s.args.on("archive") ? "&copyUIDGID=true" : "");
    return s.engine.upload("PUT", container_path(to.container, query), fd,
                           [](std::string_view) { return true; }, {{"Content-Type", "application/x-tar"}});
  };
  if (from == "-") {
    if (!into)
      return fail(Code::kInvalid, "destination \"" + to.container + ":" + to.path + "\" must be a directory");
    TRYV(send(to.path, 0));
    return 0;
  }
  struct stat info{};
  if ((s.args.on("follow-link") || from.ends_with('/') ? ::stat(from.c_str(), &info)
                                                       : ::lstat(from.c_str(), &info)) != 0)
    return fail(sys_error(errno, "lstat", from));
  const bool is_folder = S_ISDIR(info.st_mode);
  if (is_folder && target && !into) return fail(Code::kInvalid, "cannot copy directory");
  if (!target && !is_folder && to.path.ends_with('/')) return fail(Code::kInvalid, "no such directory");
  PackWish wish{.path = from,
                .name = last_name(into ? std::filesystem::absolute(from).string() : to.path),
                .follow_top = s.args.on("follow-link")};
  if (into && asks_for_content(from)) wish.name = "";
  PipeWork work(PipeWork::Side::kWrites, [&](int fd) { return pack(wish, fd); });
  const auto sent = send(into ? to.path : folder_of(to.path), work.fd());
  const auto packed = work.result();
  if (!sent) return fail(sent.error());
  if (!packed) return fail(packed.error());
  tell(s, *packed, to.container + ":" + to.path);
  return 0;
}

}  // namespace

Result<int> copy_files(Session& s) {
  const Side from = side_of(s.args.words[0]), to = side_of(s.args.words[1]);
  if (!from.container.empty() && !to.container.empty())
    return fail(Code::kInvalid, "copying between containers is not supported");
  if (from.container.empty() && to.container.empty())
    return fail(Code::kInvalid, "must specify at least one container source");
  if (!from.container.empty()) return copy_out(s, from, to.path);
  return copy_in(s, from.path, to);
}

Result<int> download(Session& s, const std::string& path) {
  const std::string file = s.args.get("output");
  if (file.empty() && ::isatty(1))
    return fail(Code::kInvalid, "cowardly refusing to save to a terminal. Use the -o flag or redirect");
  if (file.empty()) return stream_to_stdout(s, path);
  TRYV(write_output_file(file, 0600, [&](int fd) -> Result<> {
    Result<> written;
    TRYV(s.engine.stream("GET", path, [&](std::string_view data) {
      written = write_all(fd, data);
      return written.has_value();
    }));
    return written;
  }));
  return 0;
}

Result<int> export_container(Session& s) { return download(s, container_path(s.args.words[0], "/export")); }

}  // namespace panal::cli
