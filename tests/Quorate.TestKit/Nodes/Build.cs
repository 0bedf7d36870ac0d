namespace Quorate.TestKit;

/// <summary>An executable that runs nodes. <c>Command</c> is the command line without the node's flags.</summary>
public sealed record Build(IReadOnlyList<string> Command)
{
    private const string InCheckout = "src/Quorate.Cli/bin/Release/net10.0";

    /// <summary>The Release build of this checkout, which may not exist yet.</summary>
    public static Build Release => Serving("dotnet", Path.Combine(Checkout.Root, InCheckout, "quorate.dll"));

    /// <summary>
    /// What tests run: the executable in the variable QUORATE, which may be relative to the checkout, or else the build
    /// next to the test assembly.
    /// </summary>
    public static Build UnderTest => Environment.GetEnvironmentVariable("QUORATE") is { Length: > 0 } path
        ? At(Path.Combine(Checkout.Root, path))
        : In(AppContext.BaseDirectory);

    /// <summary>The path of Quorate's executable or assembly.</summary>
    public string Executable => Command[^2];

    /// <summary>Returns a build that runs etcd, which accepts the same node flags as Quorate.</summary>
    public static Build OfEtcd(string path) => File.Exists(path)
        ? new Build([Path.GetFullPath(path)])
        : throw new ArgumentException($"there is no etcd at {path}");

    /// <summary>
    /// Finds the build in a folder: a checkout with a Release build, build output, or a published executable.
    /// </summary>
    public static Build In(string folder)
    {
        var checkout = Path.Combine(folder, InCheckout, "quorate.dll");
        var output = Path.Combine(folder, "quorate.dll");
        var executable = Path.Combine(folder, "quorate");
        if (File.Exists(checkout))
        {
            return Serving("dotnet", Path.GetFullPath(checkout));
        }

        if (File.Exists(output))
        {
            return Serving("dotnet", Path.GetFullPath(output));
        }

        return File.Exists(executable) && !File.Exists(Path.Combine(folder, "Quorate.slnx"))
            ? Serving(Path.GetFullPath(executable))
            : throw new ArgumentException(
                $"{folder} holds no build; in a checkout: dotnet build src/Quorate.Cli -c Release");
    }

    /// <summary>
    /// Returns the build at a path: an executable, a <c>quorate.dll</c>, or a folder for <see cref="In"/> to search.
    /// </summary>
    public static Build At(string path) => !File.Exists(path) ? In(path)
        : path.EndsWith(".dll", StringComparison.Ordinal) ? Serving("dotnet", Path.GetFullPath(path))
        : Serving(Path.GetFullPath(path));

    /// <summary>Returns this build with a generation 0 of 256 KiB, so that garbage collections are frequent.</summary>
    public Build WithFrequentCollections()
    {
        const int Gen0Bytes = 256 << 10;
        return new(["env", $"DOTNET_GCgen0size={Gen0Bytes:x}", $"DOTNET_GCGen0MaxBudget={Gen0Bytes:x}", .. Command]);
    }

    /// <summary>Builds the command line for a <c>quorate</c> subcommand other than <c>serve</c>.</summary>
    public string[] CommandLine(params string[] arguments) => [.. Command.SkipLast(1), .. arguments];

    /// <summary>The output of <c>quorate --version</c>, which names the commit of a Release build.</summary>
    public async Task<string> ReadVersionAsync() =>
        (await Checkout.RunAsync(Command[0], CommandLine("--version")[1..])).Trim();

    private static Build Serving(params string[] command) => new([.. command, "serve"]);
}
