// panal-unpack: opens archives in a process of its own, so that a hostile one meets a process that can do
// nothing else.
//
// - archive DIR: standard input is an image archive (tar, any compression); its regular files become DIR/<n>,
//   with one JSON line each
// - blob FILE: standard input becomes FILE; digest and size as a JSON line
// - layer BLOB DIGEST DIR: unpacks a layer blob into DIR, whiteouts as overlayfs wants them; prints how far
//   it is, at last diff id and size
// - store BLOB DIR: standard input is a layer; it becomes BLOB, and is unpacked into DIR as by `layer`
// - pack DIR: standard input has JSON lines {path, file, link} of files below DIR; writes a tar of them
// - populate ROOT PATH DIR: copies the directory PATH of the file system ROOT into the empty volume DIR
//
// and on a container's files, as TREE (image/tree_job.h, JSON) lays them out:
//
// - stat TREE PATH: path stat as a JSON line
// - get TREE PATH: the same, then a tar of what lies there
// - put TREE PATH: standard input is a tar, which goes into the folder
// - export TREE: a tar of the whole root
// - upper TREE: a layer tar of the folder `root`, an overlayfs upper one
// - changes TREE: what the folder `root` changes in `layers`, as the Engine API lists it
//
// and for COPY, ADD and WORKDIR of a Dockerfile, where standard input says what is taken and where it goes
// (image/copy_job.h, JSON):
//
// - digest TREE: what it would take, by content, as a JSON line
// - copy TREE: the layer that it adds, as a tar
//
// and for registries:
//
// - fetch: standard input is an HTTP exchange (image/fetch_job.h); writes JSON lines, the last one the answer
//
// Exit status 2: the input is at fault, 3: the path does not exist, 4: it is read-only.
// Invariant: nothing outside DIR or TREE is written or seen, whatever the archive, the container or the
// registry does.
#include <locale.h>
#include <sys/stat.h>

#include <cstdio>
#include <string>
#include <vector>

#include "base/json.h"
#include "unpack/unpack.h"

namespace panal {
namespace {

Result<> run(const std::vector<std::string>& args) {
  const std::string command = args.empty() ? "" : args[0];
  const size_t arg_count = args.size();
  if (command == "archive" && arg_count == 2) return extract_image_archive(args[1]);
  if (command == "blob" && arg_count == 2) return save_blob(args[1]);
  if (command == "layer" && arg_count == 4) return unpack_layer(args[1], args[2], args[3]);
  if (command == "store" && arg_count == 3) return store_layer(args[1], args[2]);
  if (command == "pack" && arg_count == 2) return write_image_archive(args[1]);
  if (command == "populate" && arg_count == 4) return populate_volume(args[1], args[2], args[3]);
  if (command == "fetch" && arg_count == 1) return fetch();
  const bool takes_path = (command == "stat" || command == "get" || command == "put") && arg_count == 3;
  if (!takes_path && !((command == "export" || command == "upper" || command == "changes" ||
                        command == "digest" || command == "copy") &&
                       arg_count == 2))
    return fail(Code::kInternal,
                "usage: panal-unpack archive DIR | blob FILE | layer BLOB DIGEST DIR | store BLOB DIR | "
                "pack DIR | populate ROOT PATH DIR | stat|get|put TREE PATH | "
                "export|upper|changes|digest|copy TREE | fetch");
  TRY(const auto job, decode_json<TreeJob>(args[1]));
  if (command == "stat") return stat_path(job, args[2]);
  if (command == "get") return get_path(job, args[2]);
  if (command == "put") return put_path(job, args[2]);
  if (command == "upper") return archive_upper_dir(job);
  if (command == "digest") return digest_sources(job);
  if (command == "copy") return copy_sources(job);
  return command == "export" ? export_root(job) : print_changes(job);
}

int exit_status(Code code) {
  switch (code) {
    case Code::kInvalid:
      return 2;
    case Code::kNotFound:
      return 3;
    case Code::kForbidden:
      return 4;
    default:
      return 1;
  }
}

}  // namespace
}  // namespace panal

int main(int argc, char** argv) {
  using namespace panal;
  ::setlocale(LC_CTYPE, "C.UTF-8");  // in other locales, libarchive marks non-ASCII names as binary
  ::umask(0);
  const Result<> result = run({argv + 1, argv + argc});
  if (result) return std::fflush(stdout) == 0 ? 0 : 1;
  std::fprintf(stderr, "%s\n", result.error().message.c_str());
  return exit_status(result.error().code);
}
