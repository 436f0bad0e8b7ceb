#include "actors/s3_gateway/form_data.hpp"

#include "actors/s3_gateway/error.hpp"

#include <algorithm>

namespace dunlin::s3 {

namespace {

constexpr auto nowhere = std::string_view::npos;
constexpr std::size_t boundary_bytes_max = 70;

/// Of `kind; name="value"; …`. Browsers escape nothing by a backslash: it is of a Windows path.
std::optional<std::string_view> attribute(std::string_view header, std::string_view wanted) {
  for (auto at = header.find(';'); at != nowhere; at = header.find(';', at)) {
    const auto equals = header.find('=', at);
    if (equals == nowhere) break;
    const auto name = lower(trimmed(header.substr(at + 1, equals - at - 1)));
    const bool quoted = header.substr(equals + 1).starts_with('"');
    const auto begin = equals + (quoted ? 2 : 1);
    at = header.find(quoted ? '"' : ';', begin);
    if (quoted && at == nowhere) break;
    const auto value = header.substr(begin, at - begin);
    if (name == wanted) return quoted ? value : trimmed(value);
  }
  return std::nullopt;
}

/// `head`: the lines of a part, each after its CR LF.
std::string_view disposition_in(std::string_view head) {
  constexpr std::string_view name = "\r\ncontent-disposition:";
  const auto at = lower(head).find(name);
  if (at == nowhere) throw error("MalformedPOSTRequest");
  head.remove_prefix(at + name.size());
  return head.substr(0, head.find("\r\n"));
}

void add_field(form_fields& to, std::string name, std::string_view value) {
  const auto twin = std::ranges::find(to.all, name, &parameter::name);
  if (twin == to.all.end())
    to.all.push_back({std::move(name), std::string(value)});
  else
    (twin->value += ',') += value;
}

void put_filename(form_fields& into, std::string_view path) {
  constexpr std::string_view variable = "${filename}";
  const auto name = path.substr(path.find_last_of("/\\") + 1);
  std::size_t added = 0;
  for (auto& field : into.all)
    for (std::size_t at = 0; (at = field.value.find(variable, at)) != nowhere; at += name.size()) {
      if ((added += name.size()) > form_fields_bytes_max)
        throw error("MaxPostPreDataLengthExceededError");
      field.value.replace(at, variable.size(), name);
    }
}

}  // namespace

const std::string* form_fields::find(std::string_view name) const {
  const auto found = std::ranges::find(all, name, &parameter::name);
  return found == all.end() ? nullptr : &found->value;
}

std::string form_fields::value(std::string_view name) const {
  const auto* found = find(name);
  return found ? *found : std::string();
}

form_decoder::form_decoder(std::string_view content_type) {
  if (lower(trimmed(content_type.substr(0, content_type.find(';')))) != "multipart/form-data")
    throw error("PreconditionFailed", "A POST to a bucket is a form of type multipart/form-data.");
  const auto boundary = attribute(content_type, "boundary").value_or("");
  if (boundary.empty() || boundary.size() > boundary_bytes_max) throw error("MalformedPOSTRequest");
  delimiter_ = std::string("\r\n--").append(boundary);
}

void form_decoder::feed(std::string_view bytes) { held_ += bytes; }

std::optional<form_fields> form_decoder::take_fields() {
  const auto text = std::string_view(held_).substr(0, form_fields_bytes_max);
  form_fields fields;
  for (auto at = text.find(delimiter_); at != nowhere;) {
    const auto head = at + delimiter_.size();
    if (text.substr(head).starts_with("--")) {
      auto missing = error("InvalidArgument", "The form needs a field \"file\".");
      missing.details.emplace_back("ArgumentName", "file");
      throw missing;
    }
    const auto head_end = text.find("\r\n\r\n", head);
    if (head_end == nowhere) break;
    const auto disposition = disposition_in(text.substr(head, head_end - head));
    auto name = lower(attribute(disposition, "name").value_or(""));
    if (name.empty()) throw error("MalformedPOSTRequest");
    const auto value = head_end + 4;
    if (name == "file") {
      put_filename(fields, attribute(disposition, "filename").value_or(""));
      held_.erase(0, value);
      return fields;
    }
    at = text.find(delimiter_, value);
    add_field(fields, std::move(name), text.substr(value, at - value));
  }
  if (text.size() == form_fields_bytes_max) throw error("MaxPostPreDataLengthExceededError");
  return std::nullopt;
}

std::optional<std::string> form_decoder::take_file(std::size_t size) {
  const auto enough = size + delimiter_.size();
  const auto end = std::string_view(held_).substr(0, enough).find(delimiter_);
  if (end == nowhere && held_.size() < enough) return std::nullopt;
  auto piece = held_.substr(0, std::min(size, end));
  held_.erase(0, piece.size());
  return piece;
}

}  // namespace dunlin::s3
