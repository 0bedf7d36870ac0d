namespace Quorate.Cli.Ctl.Exec;

/// <summary>
/// The variables that make common programs load or run other code, or redirect their connections. Setting one would
/// give everyone who can write a prefix the rights of the command. No such list can be complete.
/// </summary>
internal static class ProtectedVariables
{
    // A name that ends with * is a prefix.
    private const string Names =
        // The system, its loaders and its shells.
        "PATH PATHEXT LD_* DYLD_* LIBPATH GCONV_PATH GLIBC_TUNABLES LOCPATH NLSPATH HOSTALIASES HOME XDG_* TMPDIR TEMP "
        + "TMP SHELL SHELLOPTS BASHOPTS BASH_* ENV IFS CDPATH PS0 PS1 PS2 PS4 PROMPT_COMMAND ZDOTDIR FPATH COMSPEC "
        + "SYSTEMROOT WINDIR USERPROFILE APPDATA LOCALAPPDATA PSMODULEPATH "

        // Language runtimes.
        + "CORECLR_* COR_* MONO_* JAVA_HOME JAVA_OPTS JAVA_TOOL_OPTIONS _JAVA_OPTIONS JDK_JAVA_OPTIONS CLASSPATH "
        + "NODE_OPTIONS NODE_PATH PYTHON* PERL* RUBY* GEM_* BUNDLE_* PHPRC PHP_INI_SCAN_DIR LUA_* ERL_* GOFLAGS "

        // Programs that other programs start.
        + "EDITOR VISUAL PAGER BROWSER LESSOPEN LESSCLOSE GIT_* SSH_ASKPASS SUDO_ASKPASS KUBECONFIG AWS_CONFIG_FILE "

        // Connections and their trust, including those of this program.
        + "OPENSSL_* SSL_CERT_* SSLKEYLOGFILE CURL_* REQUESTS_CA_BUNDLE NODE_EXTRA_CA_CERTS NODE_TLS_* _QUORATE_* "
        + "ETCDCTL_*";

    // Programs read these in lower or mixed case too.
    private const string NamesInAnyCase =
        "HTTP_PROXY HTTPS_PROXY ALL_PROXY NPM_CONFIG_* DOTNET_* COMPLUS_* ASPNETCORE_HOSTINGSTARTUP* QUORATE_* "
        + "ASPIRE__QUORATE__*";

    private static readonly string[] Patterns = Names.Split(' ');
    private static readonly string[] PatternsInAnyCase = NamesInAnyCase.Split(' ');

    private static readonly StringComparison SystemComparison =
        OperatingSystem.IsWindows() ? StringComparison.OrdinalIgnoreCase : StringComparison.Ordinal;

    public static bool Contains(string name) =>
        Matches(name, Patterns, SystemComparison)
        || Matches(name, PatternsInAnyCase, StringComparison.OrdinalIgnoreCase);

    private static bool Matches(string name, string[] patterns, StringComparison comparison) =>
        Array.Exists(patterns, pattern => pattern.EndsWith('*')
            ? name.StartsWith(pattern[..^1], comparison)
            : name.Equals(pattern, comparison));
}
