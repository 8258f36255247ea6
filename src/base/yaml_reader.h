// The one adapter to libyaml. It turns a text into a sequence of events and leaves their meaning to the
// caller: yaml_tree.h builds YAML 1.2 trees from them, and yaml.h converts YAML 1.1 to JSON.
#pragma once
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace panal {

// The deepest nesting that callers accept, which bounds their recursion.
inline constexpr int kMaxYamlDepth = 64;
inline constexpr std::string_view kYamlStringTag = "tag:yaml.org,2002:str";

// Lines and columns start at 1.
struct YamlPosition {
  int line = 0;
  int column = 0;
};

struct YamlEvent {
  enum class Type {
    kStreamStart,
    kStreamEnd,
    kDocumentStart,
    kDocumentEnd,
    kAlias,
    kScalar,
    kSequenceStart,
    kSequenceEnd,
    kMappingStart,
    kMappingEnd,
  };
  Type type = Type::kStreamEnd;
  YamlPosition position;
  std::string anchor;     // the anchor that a node defines, or that an alias refers to
  std::string tag;        // in its long form; empty if there is none
  std::string text;       // the value of a scalar
  bool is_plain = false;  // a scalar without quotes or block style
};

struct YamlSyntaxError {
  YamlPosition position;
  std::string problem;
  std::string context;  // such as "while parsing a block mapping"; may be empty
};

class YamlReader {
 public:
  // `text` must outlive the reader.
  explicit YamlReader(std::string_view text);
  YamlReader(const YamlReader&) = delete;
  YamlReader& operator=(const YamlReader&) = delete;
  ~YamlReader();

  // Returns the next event, or nullopt after a syntax error, which error() then describes.
  std::optional<YamlEvent> next();
  YamlSyntaxError error() const;

 private:
  struct State;
  std::unique_ptr<State> state_;
};

}  // namespace panal
