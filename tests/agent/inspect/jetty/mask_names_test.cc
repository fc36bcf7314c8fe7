#include <gtest/gtest.h>

#include <cstddef>

#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "common/secrets/mask_secrets.h"

namespace jettyfleet {
namespace {

TEST(IsSecretKey, KnowsTheKindWhateverTheSpelling) {
  for (const absl::string_view name : absl::StrSplit(
           "pass DB_PASS db.pass db-pass dbPass DBPass dbpass DB2PASS pass1 -Ddb.pass --db-pass keyPass storepass "
           "pw db.pw rootpw passwd PWD passphrase passCode password DB_PASSWORD javax.net.ssl.keyStorePassword "
           "jetty.sslContext.keyManagerPassword STOP.KEY stopKey stopkey -DSTOP.KEY api.key api.keys[0] APIKey "
           "access-key AccountKey jwt.signing.key key private PRIVATE_PEM salt passwordSalt auth redis.auth "
           "BASIC_AUTH Authorization credentials java.naming.security.credentials creds clientSecret id_token "
           "COM_PASS MON_KEY postgresAuth SESSION_STORE_KEY DBpass STOPkey AUTH_USERS HMAC_SIGNATURE",
           ' ')) {
    EXPECT_TRUE(IsSecretKey(name)) << name;
  }
}

TEST(IsSecretKey, LeavesWhatIsKnownToBeHarmless) {
  for (const absl::string_view name : absl::StrSplit(
           "a jetty.http.port STOP.PORT jetty.sslContext.keyStorePath jetty.sslContext.keyStoreType "
           "jetty.sslContext.keyStoreAbsolutePath jetty.sslContext.keyStoreProvider jetty.sslContext.trustStorePath "
           "jetty.sslContext.needClientAuth jetty.sslContext.wantClientAuth jetty.http2.maxSettingsKeys "
           "jetty.openid.authMethod jetty.openid.authenticateNewUsers jetty.openid.provider.tokenEndpoint "
           "jetty.crossorigin.allowCredentials jetty.httpConfig.forwardedPortAsAuthority jetty.jaas.login.conf "
           "jetty.setuid.startServerAsPrivileged jetty.keystore javax.net.ssl.keyStore -Djavax.net.ssl.keyStore "
           "java.security.auth.login.config jdk.http.auth.tunneling.disabledSchemes jdk.tls.ephemeralDHKeySize "
           "org.eclipse.jetty.util.ssl.KeyStoreScanner jakarta.security.auth.message.config.AuthConfigFactory "
           "keystore key.alias keyAlias hotkey hotKey monkey publicKey bypass compass passThrough "
           "sessions.passivate passive author PrivateTmp res-auth mail.smtp.auth "
           "jetty.openid.provider.authorizationEndpoint",
           ' ')) {
    EXPECT_FALSE(IsSecretKey(name)) << name;
  }
}

TEST(IsSecretKeyBeforeBlank, TellsASentence) {
  EXPECT_TRUE(IsSecretKeyBeforeBlank("key", "hunter2"));
  EXPECT_TRUE(IsSecretKeyBeforeBlank("db.pass", "hunter2 hunter2"));
  EXPECT_TRUE(IsSecretKeyBeforeBlank("password", "hunter2 hunter2"));
  EXPECT_FALSE(IsSecretKeyBeforeBlank("Key", "managers are told apart"));
  EXPECT_FALSE(IsSecretKeyBeforeBlank("port", "8080"));
}

TEST(IsServerWithPort, IsNoSecret) {
  const auto is_server = [](absl::string_view text) {
    const std::size_t begin = text.find("auth");
    return IsServerWithPort(text, begin, begin + 4);
  };
  EXPECT_TRUE(is_server("redis://auth:6379"));
  EXPECT_TRUE(is_server("redis://a@auth:6379/0"));
  EXPECT_FALSE(is_server("auth:6379"));
  EXPECT_FALSE(is_server("{auth:6379}"));
  EXPECT_FALSE(is_server("//auth:6379@cache"));
  EXPECT_FALSE(is_server("//auth:hunter2"));
  EXPECT_FALSE(is_server("//auth"));
}

}  // namespace
}  // namespace jettyfleet
