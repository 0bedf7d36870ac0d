using System.Collections;
using System.Globalization;
using System.Numerics;
using System.Text.Json;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Grpc.Core;

namespace Quorate.Server.Api.Grpc.Gateway;

/// <summary>Reads a request from proto3's JSON. Unknown fields and nulls are skipped.</summary>
/// <remarks>
/// Protobuf's own parser reads unquoted numbers as doubles, which corrupts lease and member ids, and it accepts only
/// one of the four base64 variants.
/// </remarks>
internal static class JsonRequests
{
    /// <summary>Sets the fields of an empty message, and returns it.</summary>
    /// <exception cref="RpcException">A field has an invalid value. The message names the field.</exception>
    public static IMessage Fill(IMessage message, JsonElement json)
    {
        if (json.ValueKind == JsonValueKind.Null)
        {
            return message;
        }

        if (json.ValueKind != JsonValueKind.Object)
        {
            throw Invalid($"{message.Descriptor.Name} must be a JSON object");
        }

        foreach (var field in message.Descriptor.Fields.InFieldNumberOrder())
        {
            try
            {
                if ((json.TryGetProperty(field.Name, out var value) || json.TryGetProperty(field.JsonName, out value))
                    && value.ValueKind != JsonValueKind.Null)
                {
                    Set(message, field, value);
                }
            }
            catch (Exception fault) when (fault is InvalidOperationException or FormatException or OverflowException)
            {
                var list = field.IsRepeated ? "an array in which each item is " : "";
                throw Invalid($"\"{field.Name}\" of {message.Descriptor.Name} must be {list}{Describe(field)}");
            }
        }

        return message;
    }

    private static void Set(IMessage message, FieldDescriptor field, JsonElement value)
    {
        if (field.ContainingOneof?.Accessor.GetCaseFieldDescriptor(message) is { } other)
        {
            throw Invalid($"{message.Descriptor.Name} can have \"{other.Name}\" or \"{field.Name}\", but not both");
        }

        if (!field.IsRepeated)
        {
            field.Accessor.SetValue(message, Read(field, value));
            return;
        }

        var items = (IList)field.Accessor.GetValue(message);
        foreach (var item in value.EnumerateArray())
        {
            items.Add(Read(field, item));
        }
    }

    private static object Read(FieldDescriptor field, JsonElement value) => field.FieldType switch
    {
        FieldType.Message => Fill(field.MessageType.Parser.ParseFrom(ByteString.Empty), value),
        FieldType.Bytes => UnsafeByteOperations.UnsafeWrap(ReadBytes(value)),
        FieldType.String => value.GetString() ?? "",
        FieldType.Bool => value.GetBoolean(),
        FieldType.Enum => field.EnumType.FindValueByName(value.ToString())?.Number ?? ReadNumber<int>(value),
        FieldType.Int32 => ReadNumber<int>(value),
        FieldType.UInt32 => ReadNumber<uint>(value),
        FieldType.Int64 => ReadNumber<long>(value),
        FieldType.UInt64 => ReadNumber<ulong>(value),
        _ => throw new NotSupportedException($"{field.FullName} has a type that the etcd API does not use"),
    };

    // Accepts quoted and unquoted numbers. 30.0 and 3e1 count as integers.
    private static T ReadNumber<T>(JsonElement value)
        where T : INumber<T> => T.Parse(value.ToString(), NumberStyles.Float, CultureInfo.InvariantCulture);

    // Accepts standard and URL-safe base64, with or without padding.
    private static byte[] ReadBytes(JsonElement value)
    {
        if (value.TryGetBytesFromBase64(out var bytes))
        {
            return bytes;
        }

        var text = value.ToString().Replace('-', '+').Replace('_', '/');
        return Convert.FromBase64String(text.PadRight((text.Length + 3) / 4 * 4, '='));
    }

    private static string Describe(FieldDescriptor field) => field.FieldType switch
    {
        FieldType.Message => "an object",
        FieldType.Bytes => "a base64 string",
        FieldType.String => "a string",
        FieldType.Bool => "true or false",
        FieldType.Enum => $"one of {string.Join(", ", field.EnumType.Values.Select(static value => value.Name))}",
        _ => $"an integer in the range of {field.FieldType.ToString().ToLowerInvariant()}",
    };

    private static RpcException Invalid(string words) => new(new Status(StatusCode.InvalidArgument, words));
}
