using Mesh.Inference.Images;

// The tests start this assembly as their image encoder.
return args is [EncoderProgram.Command] ? EncoderProgram.Run() : 2;
