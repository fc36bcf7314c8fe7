
#include "common/secrets/mask_secrets.h"

#include <gtest/gtest.h>

#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"

namespace jettyfleet {
namespace {

TEST(MaskOf, ShowsADifferenceAndNoMore) {
  EXPECT_EQ(MaskOf("hunter2"), MaskOf("hunter2"));
  EXPECT_NE(MaskOf("hunter2"), MaskOf("hunter3"));
  // SHA-256 of "hunter2" by sha256sum begins f52fbd32.
  EXPECT_EQ(MaskOf("hunter2"), "***f52f");
}

TEST(MaskNumbering, KeepsWhichSecretsAreEqualAndNothingOfThem) {
  MaskNumbering masks;
  EXPECT_EQ(masks.Apply(MaskValue("password=hunter2")), "password=***0001");
  EXPECT_EQ(masks.Apply(MaskOf("other") + " " + MaskOf("hunter2") + " *** ***xyz"), "***0002 ***0001 *** ***xyz");
}

// Every "SECRET" has to go, and what is around it to stay.
void ExpectMasked(TextKind kind, const std::string& text) {
  const std::string masked = MaskSecrets(text, kind);
  EXPECT_FALSE(absl::StrContains(masked, "SECRET")) << masked;
  EXPECT_TRUE(absl::StrContains(masked, "***")) << masked;
}

TEST(MaskSecrets, HidesSecretsInLines) {
  for (const char* const text : {
           "jetty.sslContext.keyStorePassword=SECRET",
           "jetty.sslContext.keyStorePassword=OBF:SECRET",
           "something.else=OBF:SECRET",
           "x = MD5:SECRET",
           "user: CRYPT:SECRET,admin",
           "  db.passwd : SECRET and SECRET",
           "password SECRET",
           "#password=SECRET",
           "# password = SECRET",
           "export DB_PASSWORD='SECRET with SECRET'",
           "JAVA_OPTIONS=\"-Djavax.net.ssl.trustStorePassword=SECRET -Xmx1g\"",
           "JAVA_OPTIONS=-Dpassword=\"SECRET SECRET\" -Xmx1g",
           "-Dmy.token=SECRET",
           "api-key?=SECRET",
           "secret+=,SECRET",
           "url=jdbc:postgresql://db/s?user=jetty&password=SECRET&ssl=true",
           "url=jdbc:postgresql://jetty:SECRET@db/s",
           "url=jdbc:mysql://jetty:SEC/RET@SECRET@db:3306/s",
           "url=jdbc:mysql://jetty:SECRET?SECRET@db/s",
           "url=jdbc:oracle:thin:scott/SECRET@//db:1521/x",
           "url=jdbc:sqlserver://db;user=x;password={SECRET;SECRET};encrypt=true",
           "redis=redis://:SECRET@cache:6379",
           "a=redis://:SECRET@cache b=mongodb://u:SECRET@m/x",
           "credential=SECRET\\\n  SECRET",
           "key=\n-----BEGIN RSA PRIVATE KEY-----\nSECRET\nSECRET\n-----END RSA PRIVATE KEY-----\n",
           "-----BEGIN PRIVATE KEY-----\nSECRET",
           "DB_PASS=SECRET",
           "STOP.KEY=SECRET",
           "#STOP.KEY=SECRET",
           "db.pw SECRET SECRET",
           "JAVA_OPTIONS=\"-Xmx1g -DSTOP.KEY=SECRET -Ddb.pass=SECRET\"",
           "JAVA_OPTIONS=-Ddb.pass='SECRET SECRET' -Xmx1g",
           "OPTIONS=--user x --db-pass SECRET -v",
           "OPTIONS=\"-storepass 'SECRET SECRET'\"",
           "url=jdbc:postgresql://db/s?user=jetty&pass=SECRET&ssl=true",
           "api.keys[0]=SECRET",
           "X={\"keys\": [\"SECRET\", \"SECRET\"]}",
           "X={\"credentials\": {\"a\": {\"b\": 1}, \"c\": \"SECRET\"}}",
           "url=jdbc:sqlserver://db;user=x;password={SECRET}}SECRET};encrypt=true",
           "X={\"user\": \"a\", \"pass\": \"SECRET SECRET\"}",
           "X=\"{\\\"pass\\\":\\\"SECRET SECRET\\\"}\"",
           "CURL=-H 'Authorization: Bearer SECRET' x",
           "x required pass = \"SECRET\";",
       }) {
    ExpectMasked(TextKind::kLines, text);
  }
}

TEST(MaskSecrets, HidesPasswordsOfARealm) {
  ExpectMasked(TextKind::kRealm, "admin: SECRET,server-administrator\n#other = SECRET\n");
  EXPECT_EQ(MaskSecrets("admin: hunter2,user,admin", TextKind::kRealm), "admin: ***f52f,user,admin");
}

TEST(MaskSecrets, HidesSecretsInXml) {
  for (const char* const text : {
           "<Set name='password'>SECRET</Set>",
           "<Set name='KeyStorePassword'>\n  SECRET\n</Set>",
           "<Set name=\"password\"><Property name=\"db.pw\" default=\"SECRET\"/></Set>",
           "<Property name='jetty.sslContext.keyStorePassword' default='OBF:SECRET'/>",
           "<Property name='db.password' default='mySECRETpassword'/>",
           "<Set name='password' value='a>SECRET'/>",
           "<Call name='setPassword'><Arg>SECRET</Arg></Call>",
           "<Arg>password</Arg>\n<Arg>SECRET</Arg>",
           "<Entry><Item>user.token</Item><Item>SECRET</Item></Entry>",
           "<param-name>secret-key</param-name><param-value>SECRET</param-value>",
           "<password>SECRET</password>",
           "<user name='x' password='SECRET'/>",
           "<Arg>jdbc:postgresql://u:SECRET@db/s?password=SECRET</Arg>",
           "<Set name='x' value='OBF:SECRET'/>",
           "<!-- <Set name='password'>SECRET</Set> -->",
           "<!-- password=SECRET -->",
           "<Set name='password'><![CDATA[SE<CRET SECRET]]></Set>",
           "<Set name='password'>SECRET",
           "<Set name='password'>SECRET<Set name='inner'>SECRET</Set>SECRET</Set>",
           "<Set name='password'><!--></Set>-->SECRET</Set>",
           "<Set name='password'>a</Set><Set name='url'>redis://:SECRET@c</Set>",
           // An apostrophe in somebody's words is no quote.
           "<?note it isn't so ?><Set name='password'>SECRET</Set>",
           "<!-- <b don't> --><Set name='password'>SECRET</Set><!-- it's -->",
           "<b don't><user name='x' password='SECRET'/>",
           "<!DOCTYPE x [<!ENTITY a \"it's\">]><Set name='password'>SECRET</Set>",
           // Without an end.
           "<![CDATA[ <Set name='password'>SECRET</Set>",
           "<Configure><New class=\"x.Ds\"><Set name=\"pass\">SECRET</Set><Set "
           "name=\"password\">SECRET</Set></New></Configure>",
           "<Set name='stopKey'><Property name='x' default='SECRET'/></Set>",
           "<Property name='STOP.KEY' default='SECRET'/>",
           "<SystemProperty name='db.pass' default='SECRET'/>",
           "<Arg>pass</Arg><Arg>SECRET</Arg>",
           "<Arg name='pass'>SECRET</Arg>",
           "<Entry><Item>api.key</Item><Item>SECRET</Item></Entry>",
           "<entry key='db.pass'>SECRET</entry>",
           "<entry key='db.pass' value='SECRET'/>",
           "<user key='SECRET'/>",
           "<Property><Name>db.pass</Name><Deprecated>old</Deprecated><Default>SECRET</Default></Property>",
           "<env-entry-name>db/pass</env-entry-name><env-entry-type>a.B</env-entry-type><env-entry-value>SECRET</"
           "env-entry-value>",
           "<Set name=pass value=SECRET path>",
       }) {
    ExpectMasked(TextKind::kXml, text);
  }
}

// Apostrophes, instructions, unclosed things and broken tags, around a secret and within it.
TEST(MaskSecrets, HidesSecretsInDoubtfulXml) {
  const char* const around[][2] = {
      {"", ""},
      {"<!-- don't ", " -->"},
      {"<!-- if a <b, don't do ", " it's -->"},
      {"<!-- <b don't> isn't <c ", " -->"},
      {"<!-- <b x='s and it ", " -->"},
      {"<!-- <b x='s and it's ", " '> -->"},
      {"<!-- never closed ", ""},
      {"<?x it's ?>", ""},
      {"<?x it's ", " ?>"},
      {"<?x a='b ", ""},
      {"<![CDATA[", "]]>"},
      {"<![CDATA[ never closed ", ""},
      {"<a><![CDATA[it's]]></a>", ""},
      {"<!DOCTYPE a [ <!ENTITY b 'c", "'> ]>"},
      {"<a b=\"never closed ", ""},
      {"<a b='<c>' d=\"", "\">"},
      {"<a b=c'>", "'"},
      {"<a b = 'c'd>", ""},
      {"<a b", ""},
      {"</a '", "'"},
      {"</a b='", "'>"},
      {"a < b 'c ", "'"},
      {"<Set name='", "'"},
      {"<Set name=\"password\"", "</Set>"},
      {"<Set name='password'><!--", ""},
      {"<Arg>password</Arg><!-- it's -->", ""},
  };
  const char* const secrets[] = {
      "<Set name='password'>SECRET</Set>",
      "<Set name=\"password\">SECRET</Set>",
      "<Set name=password>SECRET</Set>",
      "<Set name='password' broken>SECRET</Set>",
      "<Set name='password'>it's SECRET, isn't it? SECRET</Set>",
      "<Set name='password'>SE<CRET SECRET</Set>",
      "<Set name='password'><![CDATA[</Set>SECRET]]></Set>",
      "<Set name='password'><!-- </Set> -->SECRET</Set>",
      "<Set name='password'><?x </Set> ?>SECRET</Set>",
      "<Set name='password'><?></Set>?>SECRET</Set>",
      "<Set name='password'><Set a='</Set>'>x</Set>SECRET</Set>",
      "<Set name='password'><token>x</Set>SECRET</token>",
      "<Set name='password'></Set SECRET></Set>",
      "<Property name='x.password' default=SECRET/>",
      "<Property default='SE<CRET SECRET' name='x.password'/>",
      "<Property name='x.password' default='SECRET\"/>",
      "<entry key='password'>SECRET</entry>",
      "<Arg>password</Arg><Arg>SE<CRET SECRET</Arg>",
      "<Arg>password</Arg><!-- the password --><Arg>SECRET</Arg>",
      "<Arg>password</Arg><![CDATA[ ]]><Arg>SECRET</Arg>",
      "<Arg>password</Arg><Arg><![CDATA[SE<b>CRET SECRET]]></Arg>",
      "<Arg>password</Arg><Arg><![CDATA[SECRET",
      "<Arg><![CDATA[password]]></Arg><Arg>SECRET</Arg>",
      "<Arg>password</Arg><Arg><Property name='x' default='SECRET'/></Arg>",
      "<Arg>password</Arg><?x SECRET?><Arg>SECRET</Arg>",
      "<Arg>java:comp/env/dbPassword</Arg><Arg>SECRET</Arg>",
      "<Arg>password</Arg><Arg>mypassword</Arg><Arg>SECRET</Arg>",
      "<Put name='a'>{\"password\": \"SECRET SECRET\"}</Put>",
      "<!ENTITY db.password \"SECRET\">",
      "<!ENTITY db.password 'SE<b>CRET SECRET'>",
      "<?x password = 'SECRET'?>",
  };
  for (const auto& [before, after] : around) {
    for (const char* const secret : secrets) ExpectMasked(TextKind::kXml, absl::StrCat(before, secret, after));
  }
}

TEST(MaskSecrets, HidesSecretsInTheWordsOfXml) {
  for (const char* const text : {
           "<!-- password: SECRET -->",
           "<!-- the password : SECRET SECRET\n-->",
           "<!-- it's\n Password SECRET -->",
           "<!-- DB_PASSWORD = SECRET SECRET -->",
           "<a b='password: SECRET SECRET'/>",
           "<b it's redis://:SECRET@cache",
           "</a redis://:SECRET@cache>",
       }) {
    ExpectMasked(TextKind::kXml, text);
  }
  EXPECT_EQ(MaskSecrets("<a>u?password=hunter2&b=c</a>", TextKind::kXml), "<a>u?password=***f52f&b=c</a>");
}

TEST(MaskSecrets, LeavesTheRestAsItIs) {
  for (const char* const text :
       {"", "\n\n", "jetty.http.port=8080\n# a comment, with = and : in it\n--module=http\n",
        "url=jdbc:postgresql://db:5432/s?user=jetty&ssl=true", "jetty.sslContext.keyStorePath=etc/keystore.p12",
        "password=", "a=b\r\nc=d\r\n", "## Key managers are told apart by name", "# Pass it on: see above",
        "sessions.passivate=true", "JAVA_OPTIONS=\"-Djavax.net.ssl.keyStore=/etc/k.p12 -Xmx1g\"",
        "-----BEGIN CERTIFICATE-----\nMIIB\n-----END CERTIFICATE-----\n"}) {
    EXPECT_EQ(MaskSecrets(text, TextKind::kLines), text);
  }
  for (const char* const text :
       {"<?xml version=\"1.0\"?>\n<Configure id='Server' class=\"a.B\">\n <!-- text -->\n <Set "
        "name='port'>1</Set>\n</Configure>",
        "<Set name='password'></Set><Set name='a'>b</Set>", "<a b='c>'>1 < 2</a>", "<broken", "a > b",
        "</password ><a>b</a>", "<!-- it's <b> isn't --><c d='e'>f</c>", "<![CDATA[it's ]]><c d='e'>f</c>",
        "<?x it's ?><c d='e'>f</c>", "<entry key='color'>red</entry>",
        "<auth-method>BASIC</auth-method><auth-constraint><role-name>a</role-name></auth-constraint>",
        "<New class='com.acme.Passive'><Arg>a</Arg></New>",
        "<New class='jakarta.security.auth.message.Thing'><Arg>a</Arg></New>",
        "<Set name='KeyStorePath'><Property name='jetty.sslContext.keyStorePath' default='etc/keystore.p12'/></Set>",
        "<!-- Key managers are told apart by name -->", "<!-- of passwords see elsewhere --><c d=''>f</c>",
        "<!DOCTYPE Configure PUBLIC \"-//Jetty//Configure//EN\" \"https://jetty.org/configure_10_0.dtd\">"}) {
    EXPECT_EQ(MaskSecrets(text, TextKind::kXml), text);
  }
}

TEST(MaskSecrets, ShowsWhereTwoFilesDiffer) {
  EXPECT_EQ(MaskSecrets("a=1\ndb.password=hunter2\nb=2", TextKind::kLines), "a=1\ndb.password=***f52f\nb=2");
  EXPECT_EQ(MaskSecrets("<S name='password'>\n hunter2\n</S><S name='a'>b</S>", TextKind::kXml),
            "<S name='password'>\n ***f52f\n</S><S name='a'>b</S>");
  EXPECT_EQ(MaskSecrets("<!-- don't --><P name='db.password' default=\"hunter2\"/><P name='b'/>", TextKind::kXml),
            "<!-- don't --><P name='db.password' default=\"***f52f\"/><P name='b'/>");
  EXPECT_EQ(MaskSecrets("u=jdbc:mysql://a:b@db:3306/s?password=hunter2&x=1", TextKind::kLines),
            absl::StrCat("u=jdbc:mysql://", MaskOf("a:b"), "@db:3306/s?password=***f52f&x=1"));
}

TEST(MaskSetting, HidesAllOfASecretsValue) {
  EXPECT_EQ(MaskSetting("DB_PASS=hunter2"), "DB_PASS=***f52f");
  EXPECT_EQ(MaskSetting("-DSTOP.KEY=hunter2"), "-DSTOP.KEY=***f52f");
  EXPECT_EQ(MaskSetting("STOP.KEY="), "STOP.KEY=");
  EXPECT_EQ(MaskSetting("STOP.PORT=8079"), "STOP.PORT=8079");
  EXPECT_EQ(MaskSetting("--x:pass=two words"), absl::StrCat("--x:pass=", MaskOf("two words")));
  EXPECT_EQ(MaskSetting("java -Ddb.pass=hunter2 -jar a=b"), "java -Ddb.pass=***f52f -jar a=b");
  EXPECT_EQ(MaskSetting("redis://:hunter2@cache/?a=b"), absl::StrCat("redis://", MaskOf(":hunter2"), "@cache/?a=b"));
  EXPECT_EQ(MaskSetting("redis://auth:6379/0"), "redis://auth:6379/0");
}

TEST(MaskValue, HidesWhatOptionsHold) {
  for (const char* const text : {
           "-Ddb.pass=SE&CRET;SECRET'SECRET -v",
           "-Ddb.pass=SE\\ CRET\\ SECRET -v",
           "-Ddb.pass=\"SE\\\"CRET SECRET\" -v",
           "-Ddb.pass='SE'\\''CRET SECRET' -v",
           "openssl -passin pass:SECRET -v",
           "--stop-key  SECRET -v",
       }) {
    const std::string masked = MaskValue(text);
    EXPECT_FALSE(absl::StrContains(masked, "CRET")) << masked;
    EXPECT_TRUE(absl::EndsWith(masked, " -v")) << masked;
  }
}

TEST(TextKindOf, GoesByTheName) {
  EXPECT_EQ(TextKindOf("/etc/jetty9/jetty.xml"), TextKind::kXml);
  EXPECT_EQ(TextKindOf("/etc/jetty9/realm.properties"), TextKind::kRealm);
  EXPECT_EQ(TextKindOf("/etc/jetty9/start.ini"), TextKind::kLines);
  EXPECT_EQ(TextKindOf("/etc/realms/start.ini"), TextKind::kLines);
}

}  // namespace
}  // namespace jettyfleet
