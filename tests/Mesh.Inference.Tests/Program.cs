using System.Runtime.InteropServices;
using Mesh.Inference.Images;
using Mesh.Inference.Native;

if (args is ["native-exception"])
{
    NativeExceptions.MakeFatal();
    return Record.Exception(void () => throw Activator.CreateInstance<SEHException>()) is SEHException ? 0 : 2;
}

// The tests start this assembly as their image encoder.
return args is [EncoderProgram.Command] ? EncoderProgram.Run() : 2;
