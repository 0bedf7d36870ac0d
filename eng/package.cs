#:property PublishAot=false
// Builds the executables, archives and Debian package in artifacts/package. See docs/start/package.md.
//
//   dotnet run eng/package.cs [-- TARGET ...]        default: all targets
//
//   aot                                              aot/quorate: Native AOT for Linux x64, and its symbols
//   server                                           server/quorate: ReadyToRun with the runtime, for Linux x64
//   deb                                              a Debian package of aot
//   linux-x64, linux-arm64, win-x64, osx-arm64       an archive of the server form for that system
//
// Exit code: 0 success, 1 failure, 2 usage error.

using System.Buffers.Binary;
using System.ComponentModel;
using System.Diagnostics;
using System.Formats.Tar;
using System.IO.Compression;
using System.Text.RegularExpressions;

string[] systems = ["linux-x64", "linux-arm64", "win-x64", "osx-arm64"];
string[] targets = ["aot", "server", "deb", .. systems];
var root = Path.GetDirectoryName((string)AppContext.GetData("EntryPointFileDirectoryPath")!)!;
var package = Path.Combine(root, "artifacts", "package");

// All targets share this folder, so the libraries are compiled once. It is separate from the ordinary build.
var build = Path.Combine(package, "work", "build");
var published = new Dictionary<string, string>();

var wanted = args.Length == 0 ? targets : args.Distinct().ToArray();
if (wanted.Except(targets).FirstOrDefault() is { } unknown)
{
    Console.Error.WriteLine($"package: unknown target '{unknown}'. Choose from: {string.Join(", ", targets)}.");
    return 2;
}

try
{
    CheckTools();
    foreach (var target in wanted)
    {
        var clock = Stopwatch.StartNew();
        var file = new FileInfo(target switch
        {
            "aot" or "server" => Publish(target, "linux-x64"),
            "deb" => Run(Path.Combine(root, "deploy/debian/build.sh"), Publish("aot", "linux-x64"), package),
            _ => Archive(Publish(target == "linux-x64" ? "server" : target, target), target),
        });
        Console.WriteLine($"{file.FullName}: {file.Length / 1e6:F1} MB, {clock.Elapsed.TotalSeconds:F0} s");
    }

    return 0;
}
catch (Exception e) when (e is InvalidOperationException or Win32Exception or IOException)
{
    Console.Error.WriteLine($"package: {e.Message}");
    return 1;
}

// Checks for the required tools first, so that a missing one is reported before the long builds.
void CheckTools()
{
    const string links = """
        cc=$(command -v clang || command -v gcc) && command -v objcopy && command -v objdump && command -v nm &&
        printf '#include <stdio.h>\nint main(void) { return 0; }\n' | "$cc" -x c - -o /dev/null -lm
        """;
    if (wanted.Any(target => target is "aot" or "deb"))
    {
        Require(
            links,
            "aot and deb need Linux with clang or gcc, binutils and the C library headers. On Debian and Ubuntu: "
            + "apt-get install gcc libc6-dev");
    }

    if (wanted.Contains("deb"))
    {
        Require("command -v dpkg-deb", "deb needs dpkg-deb. Install dpkg, or name the other targets.");
    }
}

// Publishes one executable into the folder `name`, once per run.
string Publish(string name, string system)
{
    if (published.TryGetValue(name, out var done))
    {
        return done;
    }

    // Disable composite ReadyToRun, the default here. It would recompile the .NET libraries, which are precompiled.
    string[] form = name == "aot"
        ? ["-p:PublishToolAot=true"]
        : [
            "--self-contained", "-p:PublishSingleFile=true", "-p:PublishReadyToRun=true",
            "-p:PublishReadyToRunComposite=false",
        ];
    var output = Path.Combine(package, "work", name, "out");
    string[] arguments =
    [
        "publish", Path.Combine("src", "Quorate.Cli"), "-c", "Release", "-r", system, "-v", "quiet", "--nologo",
        "--artifacts-path", build, "-o", output, .. form,
    ];
    using var process = Process.Start(new ProcessStartInfo("dotnet", arguments) { WorkingDirectory = root })!;
    process.WaitForExit();
    if (process.ExitCode != 0)
    {
        throw new InvalidOperationException($"failed to publish {name}: dotnet exited with {process.ExitCode}.");
    }

    var executable = Path.Combine(output, system == "win-x64" ? "quorate.exe" : "quorate");
    var folder = Directory.CreateDirectory(Path.Combine(package, name)).FullName;
    if (name == "aot")
    {
        RejectSelfTailCalls(executable);
        CopyInto(folder, $"{executable}.dbg");
    }

    return published[name] = CopyInto(folder, executable);
}

// Copies to a temporary name and then renames, because a running executable cannot be overwritten in place.
static string CopyInto(string folder, string file)
{
    var copy = Path.Combine(folder, Path.GetFileName(file));
    File.Copy(file, $"{copy}.new", overwrite: true);
    File.Move($"{copy}.new", copy, overwrite: true);
    return copy;
}

static void RejectSelfTailCalls(string executable)
{
    const string section = "__managedcode";
    Run("objcopy", "--output-target=binary", $"--only-section={section}", executable, $"{executable}.code");
    var code = File.ReadAllBytes($"{executable}.code");

    // The columns are name, address, class, type, size, line and section.
    var symbols = Run("nm", "--format=sysv", "--numeric-sort", $"{executable}.dbg").Split('\n')
        .Where(line => line.EndsWith($"|{section}", StringComparison.Ordinal))
        .Select(line => line.Split('|', StringSplitOptions.TrimEntries))
        .Select(columns => (Name: columns[0], Address: Convert.ToInt32(columns[1], 16)))
        .ToList();
    if (symbols.Count == 0 || symbols[^1].Address - symbols[0].Address != code.Length)
    {
        throw new InvalidOperationException($"the symbols in {executable}.dbg do not cover the section {section}.");
    }

    var found = new List<string>();
    foreach (var (method, next) in symbols.Zip(symbols.Skip(1)))
    {
        var body = code.AsSpan(method.Address - symbols[0].Address, next.Address - method.Address);
        if (MayHaveSelfTailCall(body) && JumpsToStart(executable, method.Address, next.Address))
        {
            found.Add(method.Name);
        }
    }

    if (found.Count > 0)
    {
        throw new InvalidOperationException(
            $"{found.Count} methods end in a tail call to themselves, such as {found[0]}. A garbage collection there "
            + "can corrupt the stack. See docs/adr/0047-no-fast-tail-calls.md.");
    }
}

// Disassembles a method, because the bytes of a jump can also occur by chance in the operand of another instruction.
static bool JumpsToStart(string executable, int start, int end) => Regex.IsMatch(
    Run("objdump", "--disassemble", $"--start-address={start}", $"--stop-address={end}", executable),
    $@"\bjmpq?\s+(0x)?{start:x}\b");

// Whether x64 code seems to pop the register that its first instruction pushed, and then jump to that instruction.
static bool MayHaveSelfTailCall(ReadOnlySpan<byte> method)
{
    const byte extendedRegister = 0x41, push = 0x50, pop = 0x58, shortJump = 0xEB, nearJump = 0xE9;
    const int shortJumpBytes = 2, nearJumpBytes = 5;
    if (method.TrimStart(extendedRegister) is not [>= push and < pop and var firstPush, ..])
    {
        return false;
    }

    var lastPop = firstPush - push + pop;
    for (var at = 1; at < method.Length; at++)
    {
        int? target = method[at..] switch
        {
            [shortJump, var offset, ..] => at + shortJumpBytes + (sbyte)offset,
            [nearJump, .. { Length: >= sizeof(int) } offset] =>
                at + nearJumpBytes + BinaryPrimitives.ReadInt32LittleEndian(offset),
            _ => null,
        };
        if (target == 0 && method[at - 1] == lastPop)
        {
            return true;
        }
    }

    return false;
}

string Archive(string executable, string system)
{
    var assembly = Path.Combine(build, "bin", "Quorate.Cli", $"release_{system}", "quorate.dll");
    var name = $"quorate-{FileVersionInfo.GetVersionInfo(assembly).ProductVersion!.Split('+')[0]}-{system}";
    string[] files = [executable, Path.Combine(root, "LICENSE"), Path.Combine(root, "README.md")];
    var path = Path.Combine(package, name + (system == "win-x64" ? ".zip" : ".tar.gz"));
    using var archive = File.Create(path);
    if (system == "win-x64")
    {
        using var zip = new ZipArchive(archive, ZipArchiveMode.Create);
        foreach (var file in files)
        {
            zip.CreateEntryFromFile(file, $"{name}/{Path.GetFileName(file)}");
        }

        return path;
    }

    using var tar = new TarWriter(new GZipStream(archive, CompressionLevel.Optimal));
    foreach (var file in files)
    {
        // The mode and owner must not depend on the machine that builds the archive.
        using var content = File.OpenRead(file);
        tar.WriteEntry(new UstarTarEntry(TarEntryType.RegularFile, $"{name}/{Path.GetFileName(file)}")
        {
            DataStream = content,
            Mode = (UnixFileMode)Convert.ToInt32(file == executable ? "755" : "644", 8),
        });
    }

    return path;
}

static void Require(string script, string advice)
{
    try
    {
        _ = Run("sh", "-c", script);
    }
    catch (Exception e) when (e is InvalidOperationException or Win32Exception)
    {
        throw new InvalidOperationException(advice, e);
    }
}

// Returns the standard output of a command that must succeed.
static string Run(string file, params string[] arguments)
{
    var start = new ProcessStartInfo(file, arguments) { RedirectStandardOutput = true };
    using var process = Process.Start(start)!;
    var output = process.StandardOutput.ReadToEnd().Trim();
    process.WaitForExit();
    return process.ExitCode == 0
        ? output
        : throw new InvalidOperationException($"{file} exited with {process.ExitCode}.");
}
