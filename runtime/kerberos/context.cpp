#include "runtime/kerberos/context.hpp"

#include "runtime/synchronized.hpp"

#include <gssapi/gssapi_ext.h>
#include <gssapi/gssapi_krb5.h>

#include <vector>

namespace dunlin::kerberos {

namespace {

OM_uint32 delete_context(OM_uint32* minor, gss_ctx_id_t* handle) {
  return gss_delete_sec_context(minor, handle, GSS_C_NO_BUFFER);
}

template <class Value, OM_uint32 (*Release)(OM_uint32*, Value*)>
struct owned {
  owned() = default;
  owned(const owned&) = delete;
  ~owned() {
    OM_uint32 ignored = 0;
    Release(&ignored, &value);
  }

  Value value{};
};

struct output : owned<gss_buffer_desc, gss_release_buffer> {
  std::string text() const {
    return value.length == 0 ? ""
                             : std::string(static_cast<const char*>(value.value), value.length);
  }
};

/// The library only reads it.
gss_buffer_desc input(std::string_view bytes) {
  return {bytes.size(),
          const_cast<char*>(bytes.data())};  // NOLINT(cppcoreguidelines-pro-type-const-cast)
}

/// RPC has its own sequence numbers, so the library's remarks on order are no errors.
template <class Function, class... Arguments>
void checked(Function function, Arguments... arguments) {
  OM_uint32 minor = 0, ignored = 0, position = 0;
  const auto major = function(&minor, arguments...);
  if (GSS_ERROR(major) == 0 && (major & GSS_S_CONTINUE_NEEDED) == 0) return;
  output reason;
  gss_display_status(&ignored, minor != 0 ? minor : major,
                     minor != 0 ? GSS_C_MECH_CODE : GSS_C_GSS_CODE, nullptr, &position,
                     &reason.value);
  throw failure{GSS_ERROR(major) != 0 ? major : GSS_S_FAILURE, minor, reason.text()};
}

/// A replayed token yields a new handle, which no recorded call names, so no replay cache is
/// needed.
struct server_keys : owned<gss_cred_id_t, gss_release_cred> {
  explicit server_keys(const std::string& keytab) {
    const auto name = "FILE:" + keytab;
    gss_key_value_element_desc places[]{{"keytab", name.c_str()}, {"rcache", "none:"}};
    const gss_key_value_set_desc store{2, places};
    checked(gss_acquire_cred_from, nullptr, GSS_C_INDEFINITE, gss_mech_set_krb5, GSS_C_ACCEPT,
            &store, &value, nullptr, nullptr);
  }
};

}  // namespace

void check_keytab(const std::string& keytab) { const server_keys keys(keytab); }

acceptance accept(const std::string& keytab, std::string_view token) {
  const server_keys keys(keytab);
  owned<gss_ctx_id_t, delete_context> made;
  owned<gss_name_t, gss_release_name> client;
  output reply, name, exported;
  OM_uint32 seconds = 0;
  auto given = input(token);
  checked(gss_accept_sec_context, &made.value, keys.value, &given, nullptr, &client.value, nullptr,
          &reply.value, nullptr, &seconds, nullptr);
  checked(gss_display_name, client.value, &name.value, nullptr);
  checked(gss_export_sec_context, &made.value, &exported.value);
  return {name.text(), seconds, reply.text(), exported.text()};
}

/// The library's contexts are not thread safe, so each call borrows a copy that no other has.
struct context::copies {
  struct copy {
    copy() = default;
    copy(const copy&) = delete;
    ~copy() {
      OM_uint32 ignored = 0;
      delete_context(&ignored, &value);
    }

    gss_ctx_id_t value{};
  };

  std::unique_ptr<copy> take() {
    if (const auto all = idle.lock(); !all->empty()) {
      auto last = std::move(all->back());
      all->pop_back();
      return last;
    }
    auto made = std::make_unique<copy>();
    auto given = input(exported);
    checked(gss_import_sec_context, &given, &made->value);
    return made;
  }

  /// A copy with which a call has failed is kept too, because a bad token leaves it as it was.
  template <class Function, class... Arguments>
  void call(Function function, Arguments... arguments) {
    const auto give_back = [this](copy* used) { idle.lock()->emplace_back(used); };
    const std::unique_ptr<copy, decltype(give_back)> own(take().release(), give_back);
    checked(function, own->value, arguments...);
  }

  std::string exported;
  synchronized<std::vector<std::unique_ptr<copy>>> idle;
};

context::context(std::string_view exported) : copies_(std::make_shared<copies>()) {
  copies_->exported = exported;
  auto first = copies_->take();
  copies_->idle.lock()->push_back(std::move(first));
}

std::string context::sign(std::string_view bytes) const {
  auto given = input(bytes);
  output signature;
  copies_->call(gss_get_mic, GSS_C_QOP_DEFAULT, &given, &signature.value);
  return signature.text();
}

void context::verify(std::string_view bytes, std::string_view signature) const {
  auto given = input(bytes), claimed = input(signature);
  copies_->call(gss_verify_mic, &given, &claimed, nullptr);
}

std::string context::encrypt(std::string_view bytes) const {
  auto given = input(bytes);
  output token;
  copies_->call(gss_wrap, 1, GSS_C_QOP_DEFAULT, &given, nullptr, &token.value);
  return token.text();
}

std::string context::decrypt(std::string_view token) const {
  const std::string rotatable(token);  // the library may reorder a token in place
  auto given = input(rotatable);
  output plain;
  int was_encrypted = 0;
  copies_->call(gss_unwrap, &given, &plain.value, &was_encrypted, nullptr);
  if (was_encrypted == 0) throw failure{GSS_S_DEFECTIVE_TOKEN, 0, "the call is not encrypted"};
  return plain.text();
}

}  // namespace dunlin::kerberos
