using System.CommandLine;
using System.Security.Cryptography;
using Quorate.Cli.Errors;
using Quorate.Cli.Parsing;
using Quorate.Cli.Platform;
using Shared;

namespace Quorate.Cli.Certs;

/// <summary><c>quorate cert</c>: creates a certificate authority, and issues node and client certificates.</summary>
internal static class CertCommand
{
    public static Command Create(CliContext context)
    {
        var path = new Option<string>("--dir")
        {
            Description = "The directory of the CA and its certificates. An existing CA is reused.",
            HelpName = "DIR",
            DefaultValueFactory = _ => "certs",
        };
        var nodes = new Option<string[]>("--node")
        {
            Description = "A node and its host names and IP addresses, such as n1=10.0.0.1,db1.example.com. Without "
                + "hosts, NAME is the host name. Loopback addresses are always included. May be repeated.",
            HelpName = "NAME=HOST,...",
            Arity = ArgumentArity.OneOrMore,
        };
        var clients = new Option<string[]>("--client")
        {
            Description = "A client certificate that logs in as USER. May be repeated.",
            HelpName = "USER",
            Arity = ArgumentArity.OneOrMore,
        };
        var renew = new Option<bool>("--renew")
        {
            Description = "Replace the named certificates, or all node and client certificates if none is named. "
                + "Keys and the CA stay the same.",
        };
        var lifetime = new Option<string>("--valid-for")
        {
            Description = "How long node and client certificates are valid. The CA is valid for ten years.",
            HelpName = "DURATION",
            DefaultValueFactory = _ => $"{CertificateIssuer.DefaultLifetime.Days}d",
        };
        var command = new Command(
            "cert",
            "Create a CA with node and client certificates. By default they are for three local nodes and the user "
            + "root.")
        {
            path, nodes, clients, renew, lifetime, RevokeCommand.Create(context, path),
        };
        command.SetAction(parsed => Run(context, () =>
        {
            var named = SubjectParser.Parse(parsed.GetValue(nodes) ?? [], parsed.GetValue(clients) ?? []);
            var directory = Open(parsed.GetRequiredValue(path), context);
            var issuer = new CertificateIssuer(directory, context.Time.GetUtcNow())
            {
                Lifetime = ParseLifetime(parsed.GetRequiredValue(lifetime)),
                RenewBefore = parsed.GetValue(renew) ? DateTimeOffset.MaxValue : DateTimeOffset.MinValue,
            };
            var subjects = Choose(directory, named, parsed.GetValue(renew));
            new CertificateReport(context, directory).Print(issuer.Run(subjects));
        }));
        return command;
    }

    /// <summary>Runs an action, prints its error if it fails, and returns the exit code.</summary>
    public static int Run(CliContext context, Action action)
    {
        try
        {
            action();
            return ExitCodes.Ok;
        }
        catch (Exception e)
            when (e is CommandException or IOException or UnauthorizedAccessException or CryptographicException)
        {
            var fault = e as CommandException ?? new CommandException(e.Message);
            CommandError.Of(fault).Print(context);
            return fault.ExitCode;
        }
    }

    public static CertificateDirectory Open(string path, CliContext context)
    {
        var expanded = HomePath.ExpandNew("--dir", path.Trim(), context.Environment);
        return expanded.Length == 0 ? throw CommandException.Usage("--dir is empty")
            : File.Exists(expanded) ? throw CommandException.Usage($"--dir '{expanded}' is a file, not a directory")
            : new CertificateDirectory(expanded);
    }

    // A number without a unit is rejected as ambiguous: it means days in OpenSSL, but seconds in our other flags.
    private static TimeSpan ParseLifetime(string text) =>
        DurationText.TryParse(text, out var lifetime) && lifetime >= TimeSpan.FromSeconds(1)
            ? lifetime
            : throw CommandException.Usage($"--valid-for '{text}' is not a duration such as 90d or 12h");

    private static IReadOnlyList<CertificateSubject> Choose(
        CertificateDirectory directory, IReadOnlyList<CertificateSubject> named, bool renews)
    {
        var subjects = named.Count > 0 ? named
            : directory.List() is { Count: > 0 } existing ? existing
            : renews ? throw new CommandException($"{directory.Path} has no certificates to renew; check --dir")
            : CertificateSubject.LocalCluster;

        // With --renew, every certificate must already exist. Otherwise a mistyped name or directory would create a new
        // certificate and look like a successful renewal.
        var files = subjects.Select(subject => directory.CertificateFile(subject.FileStem));
        return renews && files.FirstOrDefault(file => !File.Exists(file)) is { } missing
            ? throw new CommandException($"{missing} does not exist; check the name, or omit --renew to create it")
            : subjects;
    }
}
