#include "runtime/topology/shared_keys.hpp"

#include "runtime/topology/known_keys.hpp"
#include "runtime/topology/live_keys.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <toml++/toml.h>

#include <algorithm>
#include <sstream>

namespace dunlin::topology {

namespace {

/// Addresses, the security of each node's listeners, and what the founding has fixed.
constexpr auto keys_of_each_node = std::to_array<std::string_view>({"admin.insecure",
                                                                    "admin.require_tls",
                                                                    "cluster.allow_wildcard",
                                                                    "cluster.folder",
                                                                    "cluster.name",
                                                                    "cluster.plain_transport",
                                                                    "console.insecure",
                                                                    "endpoint",
                                                                    "faults",
                                                                    "metadata.partitions",
                                                                    "metadata.replicas",
                                                                    "nfs.certificate",
                                                                    "nfs.insecure",
                                                                    "nfs.key",
                                                                    "nfs.keytab",
                                                                    "node",
                                                                    "objects.replica_sets",
                                                                    "objects.replicas",
                                                                    "objects.write_quorum",
                                                                    "s3.certificate",
                                                                    "s3.insecure",
                                                                    "s3.key",
                                                                    "s3.region"});

const known_keys& key_schema() {
  static const auto all = list_known_keys();
  return all;
}

bool has_keys_below(const std::string& key) {
  const auto next = key_schema().lower_bound(key + ".");
  return next != key_schema().end() && is_within(next->first, key);
}

std::string first_part(const std::string& key) { return key.substr(0, key.find('.')); }

bool is_named_list(const std::string& name) {
  return name != "cluster" && name.find('.') == name.npos && key_schema().contains(name + ".name");
}

/// Returns the key without the name of a list's table.
std::string schema_key(const std::string& key) {
  return is_named_list(first_part(key)) ? first_part(key) : key;
}

bool names_a_file(const std::string& key) {
  return key.ends_with("_file") || key == "nfs.users.passwd" || key == "nfs.users.group";
}

std::string formatted(const toml::node& value) {
  std::ostringstream text;
  text << toml::toml_formatter(value, toml::format_flags::allow_unicode_strings);
  return text.str();
}

/// Equal values get equal texts, however their file was laid out.
std::string one_line(const toml::node& value) {
  std::vector<std::string> parts;
  if (const auto* list = value.as_array()) {
    for (const auto& one : *list)
      parts.push_back(one_line(one));
    return fmt::format("[{}]", fmt::join(parts, ", "));
  }
  if (const auto* table = value.as_table()) {
    for (const auto& [name, one] : *table) {
      const std::string text(name.str());
      const auto is_bare = !text.empty() && std::ranges::all_of(text, [](unsigned char c) {
        return std::isalnum(c) != 0 || c == '_' || c == '-';
      });
      parts.push_back((is_bare ? text : formatted(toml::value(text))) + " = " + one_line(one));
    }
    return fmt::format("{{{}}}", fmt::join(parts, ", "));
  }
  if (const auto* real = value.as_floating_point()) {
    const auto text = fmt::to_string(real->get());
    return text.find_first_of(".en") == text.npos ? text + ".0" : text;
  }
  return formatted(value);
}

toml::table parse_document(const std::string& text) try {
  return toml::parse(text);
} catch (const toml::parse_error& error) {
  throw invalid_settings(
      fmt::format("line {} is not valid TOML: {}", error.source().begin.line, error.description()));
}

/// Owns one value. What is not TOML counts as text.
class parsed_value {
public:
  explicit parsed_value(const std::string& text) {
    try {
      holder_ = toml::parse("value = " + text);
    } catch (const toml::parse_error&) {
      holder_.clear();
    }
    if (holder_.size() != 1) holder_ = toml::table{{"value", text}};
  }
  toml::node& get() { return *holder_.get("value"); }

private:
  toml::table holder_;
};

std::string entry_id(const toml::node& entry) {
  const toml::node_view view(entry);
  const auto tenant = view["tenant"].value_or(std::string());
  return (tenant.empty() ? "" : tenant + "/") + view["name"].value_or(std::string());
}

void flatten(const std::string& key, const toml::node& value, key_values& into) {
  if (const auto* table = value.as_table(); table && (key.empty() || has_keys_below(key))) {
    for (const auto& [name, one] : *table)
      flatten((key.empty() ? "" : key + ".") + std::string(name.str()), one, into);
  } else if (value.is_array_of_tables() && is_named_list(key)) {
    for (const auto& one : *value.as_array())
      if (!into.emplace(key + "." + entry_id(one), one_line(one)).second)
        throw invalid_settings(fmt::format("{}.{} is defined twice", key, entry_id(one)));
  } else {
    into[key] = one_line(value);
  }
}

/// A null value removes the key, and the tables that this leaves empty.
void put_plain(toml::table& in, const std::string& key, const toml::node* value) {
  const auto name = first_part(key);
  if (name == key && value) {
    in.insert_or_assign(name, *value);
    return;
  }
  if (name != key) {
    if (!in[name].is_table()) in.insert_or_assign(name, toml::table{});
    put_plain(*in[name].as_table(), key.substr(name.size() + 1), value);
  }
  if (name == key || in[name].as_table()->empty()) in.erase(name);
}

/// `id` is the name of a table, which may have dots, and may be followed by one of its members.
void put_in_list(toml::array& list, const std::string& name, std::string id,
                 const toml::node* value) {
  const auto find = [&] {
    return std::find_if(list.begin(), list.end(),
                        [&](const toml::node& one) { return entry_id(one) == id; });
  };
  std::string member;
  if (const auto dot = id.rfind('.'); dot != id.npos && find() == list.end() &&
                                      !(value && value->is_table()) &&
                                      key_schema().contains(name + id.substr(dot))) {
    member = id.substr(dot + 1);
    id.resize(dot);
  }
  // A mistyped member must not pass for a table that is missing.
  if (const auto dot = id.rfind('.');
      member.empty() && dot != id.npos && find() == list.end() &&
      (value ? !value->is_table()
             : std::any_of(list.begin(), list.end(), [&](const toml::node& one) {
                 return entry_id(one) == id.substr(0, dot);
               })))
    throw invalid_settings(
        fmt::format("unknown key {}.{}; see docs/reference/topology.md", name, id));
  if (!value && find() == list.end()) return;
  if (!value && member.empty()) {
    list.erase(find());
    return;
  }
  if (member.empty() && !value->is_table())
    throw invalid_settings(fmt::format(
        "{0}.{1} needs a table such as {{KEY = VALUE}}; to set one key, write {0}.NAME.KEY=VALUE",
        name, id));
  auto& entry = find() == list.end() ? list.emplace_back<toml::table>() : *find()->as_table();
  if (member.empty())
    entry = *value->as_table();
  else
    put_plain(entry, member, value);
  const auto slash = id.find('/');
  entry.insert("name", slash == id.npos ? id : id.substr(slash + 1));
  if (slash != id.npos) entry.insert("tenant", id.substr(0, slash));
  if (entry_id(entry) != id)
    throw invalid_settings(fmt::format("{}.{} holds another name or tenant", name, id));
}

/// An empty text removes the key.
void put_key(toml::table& root, const std::string& key, const std::string& text) {
  parsed_value parsed(text);
  const auto* value = text.empty() ? nullptr : &parsed.get();
  const auto name = first_part(key);
  if (name == key || !is_named_list(name)) return put_plain(root, key, value);
  if (!root[name].is_array_of_tables()) root.insert_or_assign(name, toml::array{});
  put_in_list(*root[name].as_array(), name, key.substr(name.size() + 1), value);
  if (root[name].as_array()->empty()) root.erase(name);
}

using text_visitor =
    std::function<void(const std::string& key, std::string& text, const toml::node* twin)>;

/// Visits each text in the value. Its twin is what stands in the same place of another value.
void visit_texts(const std::string& key, toml::node& value, const toml::node* twin,
                 const text_visitor& visit) {
  if (auto* text = value.as_string()) return visit(key, text->get(), twin);
  if (auto* table = value.as_table())
    for (auto&& [name, one] : *table)
      visit_texts(key + "." + std::string(name.str()), one,
                  toml::node_view(twin)[name.str()].node(), visit);
  if (!value.is_array_of_tables()) return;
  const auto identity = [](const toml::node& one) {
    const toml::node_view view(one);
    return view["issuer"].value_or(std::string()) + view["account"].value_or(std::string());
  };
  const auto* twins = twin ? twin->as_array() : nullptr;
  for (auto& one : *value.as_array()) {
    const toml::node* found = nullptr;
    for (std::size_t i = 0; twins && i < twins->size(); ++i)
      if (identity((*twins)[i]) == identity(one)) found = twins->get(i);
    visit_texts(key, one, found, visit);
  }
}

std::string rewritten(const std::string& key, const std::string& value, const std::string& twin,
                      const text_visitor& visit) {
  if (value.empty()) return value;
  parsed_value parsed(value), other(twin);
  visit_texts(schema_key(key), parsed.get(), twin.empty() ? nullptr : &other.get(), visit);
  return one_line(parsed.get());
}

void expect_shared(const std::string& key) {
  if (is_node_key(key) && (key.starts_with("metadata.") || key.starts_with("objects.")))
    throw invalid_settings(key + " records the founding; see docs/growing.md for what can change");
  if (is_node_key(key))
    throw invalid_settings(key +
                           " stays with each node; change it in the node's file or variables");
}

}  // namespace

bool is_within(std::string_view key, std::string_view name) {
  return key.starts_with(name) && (key.size() == name.size() || key[name.size()] == '.');
}

bool is_node_key(std::string_view key) {
  return std::ranges::any_of(keys_of_each_node, std::bind_front(is_within, key));
}

const std::string& value_in(const key_values& all, const std::string& key) {
  static const std::string unset;
  const auto found = all.find(key);
  return found == all.end() ? unset : found->second;
}

key_values shared_keys_in(const std::string& text, const std::string& table) {
  key_values all;
  flatten(table, parse_document(text), all);
  std::erase_if(all, [](const auto& one) { return is_node_key(one.first); });
  return all;
}

key_values restart_keys_in(const std::string& text) {
  key_values all;
  flatten("", parse_document(text), all);
  std::erase_if(all, [](const auto& one) { return !needs_restart(one.first); });
  return all;
}

key_values edited(const key_values& before, const key_values& set,
                  const std::vector<std::string>& unset) {
  toml::table root;
  for (const auto& [key, value] : before)
    put_key(root, key, value);
  for (const auto& key : unset) {
    expect_shared(key);
    if (!key_schema().contains(schema_key(key)))
      throw invalid_settings(fmt::format("unknown key {:?}; see docs/reference/topology.md", key));
    put_key(root, key, "");
  }
  for (const auto& [key, value] : set) {
    expect_shared(key);
    if (value.empty()) throw invalid_settings(key + " needs a value; to remove it, use unset");
    put_key(root, key, value);
  }
  key_values after;
  flatten("", root, after);
  for (const auto& [key, value] : after)
    expect_shared(key);
  return after;
}

std::string with_change(const std::string& key, const std::string& value, const std::string& was,
                        const std::string& is) {
  parsed_value present(value), before(was), after(is);
  auto* merged = present.get().as_table();
  const auto *from = before.get().as_table(), *to = after.get().as_table();
  if (schema_key(key) == key || !merged || !from || !to) return is;
  for (const auto& [name, member] : *from)
    if (!to->contains(name)) merged->erase(name);
  for (const auto& [name, member] : *to)
    if (const auto* former = from->get(name); !former || one_line(*former) != one_line(member))
      merged->insert_or_assign(name, member);
  return one_line(*merged);
}

settings settings_with(const cluster& of, const key_values& keys) {
  const auto& source = of.options.sections.get<file_source>();
  auto root = parse_document(*source.text);
  const auto own = shared_keys_in(*source.text);
  for (const auto& [key, value] : own)
    if (!keys.contains(key)) put_key(root, key, "");
  for (const auto& [key, value] : keys)
    if (value != value_in(own, key)) put_key(root, key, value);
  auto outcome = read_text(formatted(root), of.file);
  std::vector<std::string> mistakes;
  for (const auto& one : outcome.mistakes)
    mistakes.push_back(one.text + "; " + one.mend);
  if (!outcome.read) throw invalid_settings(fmt::format("{}", fmt::join(mistakes, ". ")));
  if (source.adapt) source.adapt(*outcome.read);
  outcome.read->options.sections.edit<file_source>() = source;
  return std::move(outcome.read->options);
}

std::string with_own_paths(const std::string& key, const std::string& value,
                           const std::string& own) {
  if (own.empty() || own == value) return value;
  return rewritten(key, value, own, [](const std::string& at, auto& text, const toml::node* twin) {
    if (twin && (names_a_file(at) || at == "kms.address" || at == "kms.role_id"))
      text = twin->value_or(text);
  });
}

std::vector<std::pair<std::string, std::string>> files_in(const std::string& key,
                                                          const std::string& value) {
  std::vector<std::pair<std::string, std::string>> all;
  rewritten(key, value, "", [&](const std::string& at, const auto& text, const auto*) {
    if (names_a_file(at) && !text.empty()) all.emplace_back(at, text);
  });
  return all;
}

std::string without_secrets(const std::string& key, const std::string& value) {
  return rewritten(key, value, "", [](const std::string& at, std::string& text, const auto*) {
    const auto host = text.find("://");
    if (!at.ends_with(".url") || host == text.npos) return;
    if (const auto path = text.find_first_of("/?#", host + 3); path < text.size() - 1)
      text.replace(path, text.npos, "/...");
  });
}

}  // namespace dunlin::topology
