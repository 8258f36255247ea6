// Splits the text of a Dockerfile into logical lines. It reads parser directives, removes comments, joins
// continuation lines and extracts here-documents, following the Dockerfile reference.
#pragma once
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace panal {

struct SourceError {
  int line = 0;         // 0 if no error with a line has occurred
  std::string message;  // without the location
};

// Names the Dockerfile in error messages. A caller that presents the location in its own way also receives
// the line and the message separately.
class SourceFile {
 public:
  // The constructors are implicit, because most callers have only a name. `last_error` may be null.
  SourceFile(const char* name) : name_(name) {}
  SourceFile(std::string name, SourceError* last_error = nullptr)
      : name_(std::move(name)), last_error_(last_error) {}

  const std::string& name() const { return name_; }
  // Prefixes an error with its location, as in "Dockerfile:7: unterminated heredoc".
  Error locate(int line, Error error) const {
    if (last_error_) *last_error_ = {line, error.message};
    return wrap(name_ + ":" + std::to_string(line), std::move(error));
  }

 private:
  std::string name_;
  SourceError* last_error_ = nullptr;
};

// One here-document of a RUN, COPY or ADD line.
struct Heredoc {
  std::string name;     // the delimiter; COPY uses it as the file name
  std::string token;    // as written, such as "<<EOT"
  std::string content;  // including line endings
  bool expand = true;   // false if the delimiter was quoted
  int descriptor = 0;   // the 3 in "3<<EOT"
};

struct SourceLine {
  int line = 0;  // the first physical line, counted from 1
  std::string text;
  std::vector<Heredoc> heredocs;
  int last_line = 0;                // the last continuation line
  bool empty_continuation = false;  // a continuation line is empty
  // The comments above the line, without "#". An empty comment discards those before it.
  std::vector<std::string> comments;
};

struct DockerfileSource {
  char escape = '\\';
  std::vector<SourceLine> lines;
  std::vector<std::string> warnings;
};

Result<DockerfileSource> read_dockerfile(std::string_view text, const SourceFile& source_file);

// Maps the first line of each instruction to its last line. Returns an empty map if the text is invalid.
std::map<int, int> last_lines(std::string_view text);

// Splits a line at unquoted whitespace. Quotes and escapes are kept.
std::vector<std::string> split_dockerfile_words(std::string_view text, char escape);

}  // namespace panal
