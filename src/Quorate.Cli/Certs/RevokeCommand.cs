using System.CommandLine;
using Quorate.Cli.Platform;

namespace Quorate.Cli.Certs;

/// <summary><c>quorate cert revoke</c>: maintains the CA's revocation list.</summary>
internal static class RevokeCommand
{
    public static Command Create(CliContext context, Option<string> path)
    {
        var nodes = Names("--node", "NAME", "A node whose certificate to revoke. May be repeated.");
        var clients = Names("--client", "USER", "A user whose certificate to revoke. May be repeated.");
        var files = new Argument<string[]>("FILE") { Description = "Other certificate files to revoke." };
        var command = new Command(
            "revoke",
            "Add certificates, and those that they renewed, to the revocation list ca.crl. Without any, create it.")
        {
            path, nodes, clients, files,
        };
        command.Validators.Add(result =>
        {
            // Reject options before `revoke`. Otherwise `cert --client app revoke` would succeed and revoke nothing.
            if (command.Parents.OfType<Command>().SelectMany(static parent => parent.Options).FirstOrDefault(
                option => option != path && result.GetResult(option) is { Implicit: false }) is { } misplaced)
            {
                result.AddError($"{misplaced.Name} cannot come before `revoke`");
            }
        });
        command.SetAction(parsed => CertCommand.Run(context, () =>
        {
            var directory = CertCommand.Open(parsed.GetRequiredValue(path), context);
            string[] revoked =
            [
                .. SubjectParser.Parse(parsed.GetValue(nodes) ?? [], parsed.GetValue(clients) ?? [])
                    .Select(subject => directory.CertificateFile(subject.FileStem)),
                .. parsed.GetValue(files) ?? [],
            ];
            var retired = new CertificateRevoker(directory, context.Time.GetUtcNow()).Run(revoked);
            new CertificateReport(context, directory).PrintRevoked(revoked, retired);
        }));
        return command;
    }

    private static Option<string[]> Names(string flag, string helpName, string description) =>
        new(flag) { Description = description, HelpName = helpName, Arity = ArgumentArity.OneOrMore };
}
