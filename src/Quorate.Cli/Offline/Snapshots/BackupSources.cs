using System.CommandLine;
using Quorate.Cli.Errors;
using Quorate.Cli.Parsing;
using Quorate.Cli.Platform;
using Quorate.Cli.S3;
using Quorate.Server;

namespace Quorate.Cli.Offline.Snapshots;

/// <summary>The arguments of <c>merge</c> and <c>verify</c>: one or more destinations, or one file.</summary>
internal static class BackupSources
{
    public static Argument<string[]> CreateArgument() => new("SOURCE")
    {
        Description = "The directory or s3://BUCKET/PREFIX of the scheduled backups, or each member's own. It can also "
            + "be one backup, or the last file to read from its .changes folder.",
        Arity = ArgumentArity.OneOrMore,
    };

    /// <summary>Opens a directory or an S3 prefix for reading.</summary>
    public static IBackupDestination Open(string location, CliContext context) => BackupUrl.IsUrl(location)
        ? new S3Destination(S3Url.Parse(location), S3Settings.Read(context.Environment))
        : Directory.Exists(location) ? new BackupDirectory(location, BackupContent.Unencrypted)
        : throw new CommandException($"directory not found: {location}") { Code = "not_found" };

    /// <exception cref="CommandException">One of them cannot be a source.</exception>
    public static string[] Read(IEnumerable<string> typed, CliContext context) =>
    [
        .. typed.Select(source => source switch
        {
            _ when string.IsNullOrWhiteSpace(source) => throw CommandException.Usage("SOURCE must not be empty"),
            "-" => throw CommandException.Usage("SOURCE cannot be a pipe, because changes are in a folder beside it"),
            _ when source.TrimEnd('/', '\\').EndsWith(ChangesName.FolderSuffix, StringComparison.Ordinal) =>
                throw CommandException.Usage(
                    $"{source} is a changes folder: name the place that it is in, its backup, or a file in it"),
            _ => HomePath.Expand(source, context.Environment),
        }).Distinct(),
    ];

    /// <summary>Returns the file that the sources name; null if they are destinations.</summary>
    public static string? FindFile(IReadOnlyList<string> sources, CliContext context)
    {
        var file = sources.FirstOrDefault(source => IsFile(source, context));
        return file is null || sources.Count == 1
            ? file
            : throw CommandException.Usage($"several sources must all be directories or S3 prefixes, unlike {file}");
    }

    private static bool IsFile(string source, CliContext context)
    {
        var url = BackupUrl.IsUrl(source) ? S3Url.Parse(source) : null;
        var name = url?.Name ?? Path.GetFileName(source);
        var isNamedLikeFile = BackupName.HasSuffix(name) || ChangesName.Parse(name) is not null;
        if (url is null)
        {
            return File.Exists(source) || (isNamedLikeFile && !Directory.Exists(source));
        }

        return isNamedLikeFile || (name.Length > 0 && HasObject(url, context));
    }

    private static bool HasObject(S3Url url, CliContext context)
    {
        using var bucket = new S3Destination(url.Parent, S3Settings.Read(context.Environment));
        try
        {
            using var download = bucket.Open(url.Name, CancellationToken.None);
            return download.ReadByte() >= 0;
        }
        catch (IOException)
        {
            // If the bucket is unavailable, listing the prefix reports that.
            return false;
        }
    }
}
