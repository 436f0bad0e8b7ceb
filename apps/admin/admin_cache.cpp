#include "apps/admin/admin_cache.hpp"

#include "apps/assembly/cache_change_status.hpp"
#include "apps/assembly/cache_instruction.hpp"
#include "apps/assembly/json_reader.hpp"

#include <variant>

namespace dunlin::assembly {

namespace json = boost::json;

namespace {

constexpr auto form =
    R"(send {"type": T, "set": {KEY: VALUE, …}} or {"type": T, "drop": true}, and "service": N for one)";

std::map<std::string, std::string> words_of(const json::object& from) {
  std::map<std::string, std::string> words;
  for (const auto& [key, value] : from)
    words[key] = value.is_string() ? value.as_string().c_str() : json::serialize(value);
  return words;
}

/// Returns the instruction, or why the body is none.
std::variant<change_caches, std::string> read_cache_instruction(const topology::cluster& of,
                                                                const std::string& body) {
  boost::system::error_code error;
  const auto wish = json::parse(body, error);
  if (error || !wish.is_object()) return form;
  const json_reader from{wish};
  change_caches made;
  from.read("type", made.type);
  if (std::uint64_t service = UINT64_MAX; from.find("service")) {
    from.read("service", service);
    made.service = service;
  }
  bool drop = false;
  from.read("drop", drop);
  const auto* set = from.find("set");
  if (drop == (set != nullptr) || (set && !set->is_object())) return form;
  if (drop && !made.type.empty() && !of.options.caches.contains(made.type))
    return "'" + made.type + "' is not a type of near cache";
  if (drop) return made;
  const auto read = read_cache_words(of, made.type, words_of(set->as_object()));
  if (const auto* mistakes = std::get_if<std::string>(&read)) return *mistakes;
  made.set = std::get<set_cache>(read);
  return made;
}

}  // namespace

void change_near_caches(const admin_call& call) {
  auto wish = read_cache_instruction(call.options.topology, call.body);
  if (const auto* no = std::get_if<std::string>(&wish)) return refuse(call.exchange, 400, *no);
  call.system.spawn([exchange = call.exchange, caches = call.options.caches,
                     name = call.options.fixed.name,
                     wish = std::get<change_caches>(wish)](caf::event_based_actor* self) {
    self->request(caches, admin_answer_timeout, wish)
        .then(
            [exchange, name](const caches_changed& done) {
              cache_change_status status{name, {}};
              for (const auto& one : done.all)
                status.caches.push_back({one.service, one.type, one.error});
              respond_json(exchange, to_json(status));
            },
            [exchange](const caf::error& error) { refuse(exchange, 503, dunlin::render(error)); });
  });
}

}  // namespace dunlin::assembly
