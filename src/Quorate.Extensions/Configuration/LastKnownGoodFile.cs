using System.Text.Json;
using System.Text.Json.Serialization;
using Quorate.Client;

namespace Quorate.Extensions.Configuration;

/// <summary>A JSON file with the latest settings of one source. It is replaced atomically.</summary>
/// <param name="path">The full path.</param>
/// <param name="prefix">The prefixes of the source.</param>
/// <param name="clientPrefix">The key prefix of its client.</param>
internal sealed partial class LastKnownGoodFile(string path, string prefix, Bytes clientPrefix)
{
    public string FullPath => path;

    /// <summary>Returns the settings, or null if the file does not exist.</summary>
    /// <exception cref="InvalidDataException">The file is unreadable, damaged or for another prefix.</exception>
    public Dictionary<string, string?>? Read()
    {
        try
        {
            var contents = ReadContents();

            // The files of 0.2.0 and earlier do not record the client's prefix.
            if (contents?.Prefix == prefix && (contents.ClientPrefix ?? clientPrefix) == clientPrefix)
            {
                return contents.Settings;
            }

            var client = clientPrefix.IsEmpty ? "without a key prefix" : $"with the key prefix '{clientPrefix}'";
            throw new InvalidDataException(
                $"The last-known-good file {path} was not written for the prefix '{prefix}' and a client {client}. "
                + "Use one file for each source and key prefix.");
        }
        catch (Exception error) when (error is FileNotFoundException or DirectoryNotFoundException)
        {
            return null;
        }
        catch (JsonException error)
        {
            // Leave out the parser's message, which could quote a secret.
            throw new InvalidDataException(
                $"The last-known-good file {path} is damaged at line {error.LineNumber + 1}. It is replaced when the "
                + "application next starts with the cluster available.");
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new InvalidDataException($"The last-known-good file {path} cannot be read: {error.Message}", error);
        }
    }

    /// <summary>Saves the settings. An empty result, as from a wiped store, does not replace settings.</summary>
    /// <param name="settings">The settings.</param>
    /// <param name="revision">The revision at which they were read.</param>
    /// <param name="wereDeleted">Whether an empty result is known to come from deletes, and so is saved too.</param>
    /// <returns>Whether the file was replaced.</returns>
    /// <exception cref="IOException">The file could not be replaced, and is unchanged.</exception>
    public bool TryWrite(Dictionary<string, string?> settings, long revision, bool wereDeleted)
    {
        // The name is unique, because several instances of an application may share the file.
        var temporary = $"{path}.{Guid.NewGuid():N}.tmp";
        var options = new FileStreamOptions
        {
            Mode = FileMode.CreateNew,
            Access = FileAccess.Write,
            Options = FileOptions.WriteThrough,
        };
        if (!OperatingSystem.IsWindows())
        {
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        }

        try
        {
            if (settings.Count == 0 && !wereDeleted && HasSettings())
            {
                return false;
            }

            Directory.CreateDirectory(Path.GetDirectoryName(temporary)!);
            using (var stream = new FileStream(temporary, options))
            {
                var contents = new Contents(prefix, revision, settings, clientPrefix);
                stream.Write(JsonSerializer.SerializeToUtf8Bytes(contents, Json.Default.Contents));
            }

            File.Move(temporary, path, overwrite: true);
            return true;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            if (File.Exists(temporary))
            {
                File.Delete(temporary);
            }

            throw new IOException($"Failed to save the last-known-good file {path}: {error.Message}", error);
        }
    }

    private bool HasSettings()
    {
        try
        {
            return ReadContents() is { Settings.Count: > 0 };
        }
        catch (Exception error) when (error is FileNotFoundException or DirectoryNotFoundException or JsonException)
        {
            return false;
        }
    }

    private Contents? ReadContents()
    {
        using var stream = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.Read | FileShare.Delete);
        return JsonSerializer.Deserialize(stream, Json.Default.Contents);
    }

    private sealed record Contents(
        string Prefix, long Revision, Dictionary<string, string?> Settings, Bytes? ClientPrefix = default);

    [JsonSourceGenerationOptions(
        JsonSerializerDefaults.Web, WriteIndented = true, RespectNullableAnnotations = true,
        RespectRequiredConstructorParameters = true)]
    [JsonSerializable(typeof(Contents))]
    private sealed partial class Json : JsonSerializerContext;
}
