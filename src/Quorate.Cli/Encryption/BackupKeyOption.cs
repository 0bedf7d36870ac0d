using System.CommandLine;
using Quorate.Cli.Errors;
using Quorate.Cli.Parsing;
using Quorate.Cli.Platform;
using Quorate.Server;

namespace Quorate.Cli.Encryption;

/// <summary>The <c>--backup-key-file</c> option of a command that reads or writes a backup.</summary>
internal sealed class BackupKeyOption : Option<string>
{
    private BackupKeyOption(string description)
        : base($"--{BackupKeyFile.Flag}")
    {
        Description = $"{description} [env: {BackupKeyFile.Variable}]";
        HelpName = "FILE";
    }

    // Existing backups must open with any key, also for a merge.
    private bool NeedsSecret { get; init; }

    public static BackupKeyOption ForReading() => new("The key of an encrypted backup.");

    public static BackupKeyOption ForWriting() =>
        new("Encrypt with this key; a file's name must end in .gpg.") { NeedsSecret = true };

    public static BackupKeyOption ForMerging() => new("Decrypt with this key, and encrypt OUTPUT, which ends in .gpg.");

    /// <summary>Whether the environment names a key, so that a suggested file name must end in <c>.gpg</c>.</summary>
    public static bool HasVariable(CliContext context) => ReadVariable(context).Length > 0;

    /// <summary>Rejects a file name that would misstate whether the backup is encrypted.</summary>
    /// <exception cref="CommandException">Only one of the key and the suffix is given.</exception>
    public static void CheckName(string name, IBackupCipher? cipher)
    {
        if (BackupContent.IsEncrypted(name) && cipher is null)
        {
            throw CommandException.Usage($"{name} ends in .gpg, so it needs a key: add --{BackupKeyFile.Flag} FILE");
        }

        if (!BackupContent.IsEncrypted(name) && cipher is not null)
        {
            throw CommandException.Usage(
                $"--{BackupKeyFile.Flag} or {BackupKeyFile.Variable} is set, so the backup is encrypted and its name "
                + $"must end in .gpg: use {name}.gpg");
        }
    }

    /// <summary>Loads the key that the option or its variable names. Returns null if neither is set.</summary>
    /// <exception cref="CommandException">The file cannot be read, or has no valid key.</exception>
    public IBackupCipher? Load(ParseResult parsed, CliContext context)
    {
        if (parsed.GetValue(this) is { } path)
        {
            // An empty value usually comes from an unset shell variable, and must not turn encryption off.
            return string.IsNullOrWhiteSpace(path)
                ? throw CommandException.Usage($"{Name} must not be empty")
                : Load(Name, path, context);
        }

        return ReadVariable(context) is { Length: > 0 } named ? Load(BackupKeyFile.Variable, named, context) : null;
    }

    private OpenPgpCipher Load(string source, string path, CliContext context)
    {
        var cipher = BackupKeyFile.Load(source, HomePath.Expand(path, context.Environment));
        if (cipher.Exposure is { } cause)
        {
            var message = $"{source} {path} {cause}; {BackupKeyFile.WhatKeyIs}";
            context.Warn(NeedsSecret ? throw CommandException.Usage(message) : message);
        }
        else if (cipher.HasIgnoredLines && NeedsSecret)
        {
            context.Warn($"only the first line of {path} is the key; the rest is ignored");
        }

        return cipher;
    }

    // As `quorate serve` does, this removes the quotes that `docker run --env-file` leaves in a value.
    private static string ReadVariable(CliContext context) =>
        context.Environment(BackupKeyFile.Variable)?.Trim().Trim('"', '\'') ?? "";
}
